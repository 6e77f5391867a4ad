"""The codes of `hashell.problems.Problem`. Programs rely on them; `hashell schema` lists them."""

from __future__ import annotations

from typing import Final


_ROWS: Final = """
refused failed usage unreachable timed-out internal: The `kind` of the error, where nothing more exact is known.
not-found: The command names something that does not exist.
not-confirmed: The command would ask; add `--yes`, or `--force` if the text says so.
uncommitted: A script ends without `commit`.
more: There are more problems than are listed.
not-read not-written: A file cannot be read, or written.
bad-text: A file is not text in a known encoding.
masked-secret: A value has the stars that stand for a secret.
agent-refuses: An agent does not accept the parameters.
conflict: Somebody else has changed the configuration in the meantime.
no-quorum no-dc busy disk: The cluster cannot take the request now, and nothing was changed. Try again later.
lost unknown-commit: It is not known whether the change was made.
permission token signed-out: Access rights forbid it, or the access token has ended.
invalid: The cluster refuses the request as it is.
objection: The cluster would accept it with `--force`.
unsupported offline shadow older-agent older-nodes: This cluster, file, shadow or daemon version cannot do it.
obstacle: Something prevents the command from taking effect. The text ends with the command that helps.
precondition: A node lacks what a recipe needs.
unknown-statement unexpected-word incomplete joined-lines: A statement is unknown, has too many or too few words, or \
runs into the next one.
unclosed-quote unclosed-bracket stray-bracket bad-escape: Quotes, brackets or backslashes do not fit.
misplaced-comment misplaced-id misplaced-option misplaced-rule misplaced-score: A word is in the wrong place.
missing-image missing-network missing-parameter missing-path missing-role missing-score missing-ticket missing-value \
no-agent: Something that is required is not given.
empty-group empty-range empty-rule empty-section empty-set open-range: A part has no content, or no end.
duplicate-device duplicate-id duplicate-level duplicate-member duplicate-monitor duplicate-name duplicate-section \
id-in-use child-in-use: Something is given twice, or is in use already.
bad-address bad-agent bad-attribute bad-date bad-duration bad-id bad-kind bad-mapping bad-name bad-number bad-pattern \
bad-right bad-score bad-selector bad-target bad-value bad-xpath control-character relative-path: A name or a value is \
not valid.
bad-xml unknown-element unknown-xml: XML is not valid, or not known.
unknown-acl-role unknown-agent unknown-device unknown-node unknown-object unknown-reference unknown-resource \
unknown-template: What is referred to does not exist.
unknown-parameter unknown-operation unknown-option: The agent or the cluster has no such setting.
unknown-action unknown-agent-class unknown-comparison unknown-loss-policy unknown-node-kind unknown-order-kind \
unknown-resource-discovery unknown-right unknown-role unknown-selector unknown-type-of-value: A word is not one of \
those that are possible there.
unknown-colocation-option unknown-container-option unknown-location-option unknown-network-option \
unknown-option-of-a-mapping unknown-option-of-a-set unknown-order-option unknown-ticket-option: A constraint or a \
bundle has no such option.
contradiction order-loop self-reference mixed-operators: Constraints or conditions contradict each other, or are \
ambiguous.
bad-member cloned-address instance-in-set no-instance node-attribute not-ocf not-promotable remote-resource: A \
resource cannot be used in this way.
fencing-disabled no-device no-fencing-device no-nodes watchdog-level: Fencing cannot work as it is configured.
risky-setting: A setting can lose data, run a resource twice, or give a password away.
secret: A reference to a secret is not valid.
too-deep too-large too-long large-pattern: A limit is exceeded.
"""
CODES: Final = {
    tuple(codes.split()): meaning for codes, _, meaning in (row.partition(": ") for row in _ROWS.strip().split("\n"))
}
"""Codes that mean the same kind of thing, and what that is."""
