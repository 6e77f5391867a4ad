"""The hand-written sections of hashell-configure(7), in Markdown."""

from __future__ import annotations

from typing import Final


DESCRIPTION: Final = r"""
The configuration of a cluster is a list of statements in the language of crmsh. You use the same statements at the
prompt, in `configure show` and `configure edit`, and in files for `apply` and `configure load`.

- Write one statement per line. A backslash at the end of a line continues the statement on the next line.
- Spaces separate words. Text in single quotes is literal. In double quotes, escape a double quote or a backslash with
  a backslash.
- A line that begins with `#` is a comment.
- Files are UTF-8. Outside quoted text, typographic quotes and dashes are read as plain ones.
- A value may contain tabs and newlines, written as `$'a\tb\n'`. All other control characters are refused.
"""
RULES: Final = r"""
A rule makes a location constraint, or a set of parameters, meta attributes, defaults or properties, depend on node
attributes or on the time.

```text
RULE:       rule [$id=ID] [$role=ROLE] [SCORE:|ATTRIBUTE:] EXPRESSION
            rule $id-ref=ID
EXPRESSION: CONDITION [and CONDITION ...]
            CONDITION [or CONDITION ...]
CONDITION:  ATTRIBUTE [TYPE:]eq|ne|lt|lte|gt|gte VALUE
            defined|not_defined ATTRIBUTE
            date lt|gt DATE
            date in [start=DATE] [end=DATE]
            date in start=DATE UNIT=NUMBER ...
            date spec FIELD=RANGE ...
            resource CLASS:PROVIDER:AGENT
            op OPERATION [interval=TIME]
            ( EXPRESSION )
```

To mix `and` with `or`, use parentheses, with spaces around them. `$id` names a rule, and `$id-ref` reuses it elsewhere.
`$test=ID` before a condition sets the id that the condition has in XML.

### Rules in location constraints

A rule adds its score to every node for which the expression is true. The default score is `inf`. A constraint can have
several rules, and their scores add up. With `$role=Promoted`, the score applies to the promoted role.

```crm
# Run web only on nodes that can reach the gateway.
location web-connected web rule -inf: not_defined pingd or pingd lte 0
# Prefer the full nodes in two racks.
location web-racks web rule 50: #kind eq cluster and ( rack eq a or rack eq b )
# Use the value of each node's attribute "speed" as its score.
location web-fastest web rule speed: defined speed
```

If the score comes from an attribute, a node that matches the expression but does not have the attribute gets `-inf`.

### Node attributes

A condition can test permanent attributes (`node attribute`), transient attributes (`node status-attr`), and these
built-in ones:

| Attribute | Value |
|---|---|
| `#uname` | The name of the node. |
| `#id` | The id of the node. |
| `#kind` | `cluster` for a full node, or `remote`. Pacemaker's guest nodes have `container`. |
| `#is_dc` | `true` on the DC, otherwise `false`. |
| `#cluster-name` | The value of the `cluster-name` property. |
| `#site-name` | The node's `site-name` attribute, or else the cluster name. |

TYPE is `string`, `integer`, `number` or `version`, as in `kernel version:gte 6.1`. By default, `eq` and `ne` compare
strings, ignoring case. The other operators compare numbers, or strings if a value is not numeric. If a node does not
have the attribute, `ne` is true and all other comparisons are false.

In a location constraint, VALUE can be `param{NAME}` or `meta{NAME}`, to compare with a parameter or meta attribute of
the resource. `literal{TEXT}` is the text itself.

### Dates and times of day

**hashelld evaluates rules in UTC**, regardless of the time zone of the nodes, and acts as soon as a rule becomes true
or false. Pacemaker uses the local time of the DC, and checks `date spec` once per `cluster-recheck-interval`.

DATE is in ISO 8601 format and can include an offset: `2030-01-31` or `2030-01-31T18:00:00+01:00`. `date in` includes
both its start and its end. Instead of an end, you can give a duration in `years`, `months`, `weeks`, `days`, `hours`,
`minutes` and `seconds`. `in_range` and `date_spec` are synonyms for `in` and `spec`.

`date spec` describes a recurring period, and is true when all its fields match. It has no offset, so convert local
hours to UTC, and adjust them when daylight saving time begins or ends.

| Field | Values |
|---|---|
| `hours` | 0 to 23. |
| `minutes`, `seconds` | 0 to 59. |
| `weekdays` | 1 (Monday) to 7 (Sunday). |
| `monthdays` | 1 to 31. |
| `yeardays` | 1 to 366. |
| `months` | 1 to 12. |
| `years` | The calendar year. |
| `weeks`, `weekyears` | The ISO week number, and the year that this week belongs to. |

RANGE is a number, `FROM-TO`, `FROM-` or `-TO`. Both ends are included: `hours=9-16` lasts from 09:00:00 to 16:59:59. A
range cannot wrap around midnight or be a list; join two conditions with `or` instead.

```crm
# Do not run batch from 09:00 to 17:00 UTC, Monday to Friday.
location batch-off-hours batch rule -inf: date spec hours=9-16 weekdays=1-5
# Run web on node2, if possible, from 22:00 to 06:00 UTC.
location web-at-night web rule inf: #uname eq node2 \
    and ( date spec hours=22-23 or date spec hours=0-5 )
# Keep web off node1 for four hours.
location web-window web rule -inf: #uname eq node1 \
    and date in start=2030-01-31T18:00:00+01:00 hours=4
```

To test a rule, run `hashell simulate --date '2030-01-31 23:00'`. To allow failback only at certain hours, use
`resource failback`, which writes the rule and converts local time for you.

### Rules for parameters and defaults

A rule before a set of values makes that set conditional. If several sets apply, the set with the highest score wins;
write this score before the word `rule`. In `rsc_defaults` and `op_defaults`, `resource` selects resources by agent, and
an empty part of the agent's name matches anything. In `op_defaults`, `op` selects operations.

```crm
# Use eth1 on node1, and eth0 on the other nodes.
primitive vip ocf:heartbeat:IPaddr2 \
    params 2: rule #uname eq node1 nic=eth1 \
    params 1: ip=192.0.2.10 nic=eth0
# Give all file systems two minutes to stop.
op_defaults slow-stop: rule resource ocf:heartbeat:Filesystem and op stop \
    timeout=120s
```
"""
SETS: Final = """
Resource sets let one order or colocation constraint relate more than two resources. A constraint can contain several
sets in a row. A member can have an action (`db:promote`) or a role (`db:Promoted`); a change of action or role starts a
new set.

| Syntax | Meaning |
|---|---|
| `a b c` | A sequential set: each member depends on the previous one. |
| `( a b )` | The members are independent of each other (`sequential=false`). The next set in an order needs them all. |
| `[ a b ]` | The same, but the next set in an order needs only one member (`require-all=false`). |

You can override `sequential` and `require-all` inside the brackets, as in `( a b sequential=true )`. A set can also
have its own `score` (in a colocation), `kind` (in an order) and `$id`.

In an **order**, the sets start from left to right, and stop in reverse.

```crm
# Mount both file systems in parallel, then start db, then web.
order shop-order Mandatory: ( fs1 fs2 ) db web
# Start proxy as soon as one of the web servers is running.
order proxy-order Mandatory: [ web1 web2 ] proxy
```

In a **colocation**, the direction matters. Within a sequential set, each member follows the previous one, as in a
group. Between sets, the left set follows the right set. Two resources without brackets are not a set: the first follows
the second. So adding a third resource to `a b` reverses their dependency. Check the result with `resource tree`.

```crm
# db follows fs, and web follows db.
colocation shop-together inf: fs db web
# web and mail both follow vip, but do not need each other.
colocation with-vip inf: ( web mail ) vip
# No two of these resources share a node.
colocation spread -inf: dns1 dns2 dns3
```

In a **location** constraint, put several resources in braces:

```crm
location not-on-node3 { web mail } -inf: node3
```
"""
PATTERNS: Final = r"""
`location ID /PATTERN/ …` applies to all resources whose id matches, and `/!PATTERN/` to all others. In the attribute
names of its rules, `%1` to `%9` stand for the captured groups. `fencing_topology pattern:PATTERN …` applies to all
nodes whose name matches.

A pattern is a POSIX extended regular expression, as in Pacemaker; see regex(7). It matches anywhere in the name unless
it is anchored with `^` and `$`. `\<`, `\>`, `\b`, `\w` and `\s` work as they do in `grep -E`.

```crm
location webs /^web[[:digit:]]+$/ -inf: node3
```

hashelld also accepts Python syntax, such as `\d` or `(?!…)`. Pacemaker does not, so `configure verify` reports it. The
time for matching is limited; see [hashell-limits(7)](hashell-limits.7.md).
"""
OLD: Final = """
When you load or type a setting that current versions of Pacemaker reject, hashell converts it and prints a notice. For
example, `expected-quorum-votes` is dropped, and `default-resource-stickiness` becomes
`rsc_defaults resource-stickiness`. Other old spellings (`ms`, `Master`) still work; `configure upgrade` replaces them.

A CIB file keeps its schema (`validate-with`), unless its contents need a newer one.
"""
PROPERTIES: Final = """
Some properties have several names. Setting one name updates the others in the same set, and removing one removes them
all. An invalid value is treated as the default.

The other names with hyphens are those of Pacemaker 3.0.2, and older versions ignore them. If you give two names
different values, the new name wins, with a warning. If `verify` reports a stored conflict, set the property again.

If several sets define a property, `cib-bootstrap-options` wins, then the set with the highest score, then the last set.

Do not put `maintenance-mode`, `no-quorum-policy`, `transition-delay` or the fencing properties into a set with rules.
Rules are evaluated only when the DC plans. Other decisions, such as how a node reacts to losing its peer or quorum, use
the sets without rules. If a value appears only in a set with rules, those decisions use it at all times.
"""
IGNORED: Final = """
hashelld accepts and stores the following Pacemaker options, but ignores them. `configure verify` and `commit` warn if
one of them differs from its default, except in a CIB file, which may be meant for Pacemaker. `help NAME` shows the
meaning of an option. Each item explains what hashelld does instead:
"""
DEVICES: Final = """
These `params` of a fencing device are read by hashelld, and are not passed to the agent. ACTION is `reboot`, `off`,
`on`, `list`, `status` or `monitor`, as in `pcmk_off_timeout`.
"""
DEVICE_PARAMETERS: Final = (
    ("`pcmk_host_list`", "", "The nodes that the device can fence, separated by spaces, commas or semicolons."),
    ("`pcmk_host_map`", "",
     'Nodes that the device can fence, with their plugs: `"node1:1;node2:2"`. '
     "By default, a node's plug is its name."),
    ("`pcmk_host_check`", "The first method that the device supports",
     "How to decide whether the device can fence a node. `static-list`: the two parameters above. `dynamic-list`: the "
     "agent's `list`, cached for a minute. `status`: the agent reports the node's state. `none`: every node. A device "
     "that does not answer is skipped."),
    ("`pcmk_host_argument`", "`plug`; `port` for agents that have only that",
     "The parameter of a `fence_*` agent that receives the plug, or `none`. A configured `plug` or `port` takes "
     "precedence. So does `domain` of `fence_xvm` and `fence_virt`, unless the node is in `pcmk_host_map`."),
    ("`pcmk_delay_base`", "`0`; for two nodes, see [hashell-fencing(7)](hashell-fencing.7.md)",
     'Fixed delay before `off` or `reboot`. It can differ by target: `"node1:10s;node2:0s"`.'),
    ("`pcmk_delay_max`", "`0`", "Makes the total delay random, between `pcmk_delay_base` and this value."),
    ("`pcmk_action_limit`", "`1`", "How many fencing calls the device handles at once; `-1` means no limit."),
    ("`pcmk_ACTION_action`", "ACTION",
     "The action to request instead. `pcmk_reboot_action=off` leaves the node off. `pcmk_status_action=none` skips the "
     "status check after `off`."),
    ("`pcmk_ACTION_timeout`", "`stonith-timeout`",
     "Timeout of each attempt. The status check after `off` takes at most 5 seconds."),
    ("`pcmk_monitor_timeout`", "The operation's timeout",
     "Timeout of the device's start and probe. A recurring monitor keeps its own `timeout`."),
    ("`pcmk_ACTION_retries`", "`2`",
     "Number of attempts, including the first: 1 to 100. Unless you set it, a device that takes half of its timeout to "
     "fail gets no second attempt before the next level. It has no effect for `monitor`."),
)  # fmt: skip
DEVICE_TIMEOUTS: Final = """
If a level has several devices, or the agent cannot reboot, a reboot uses `off` and `on` with their parameters.

The cluster's timeouts replace the agent's `login_timeout`, `shell_timeout` and `power_timeout`, whose defaults are too
short for a busy API. Those that you set still hold, except that they cannot cut a poison pill short.
`disable_timeout=false` restores all three. A device's start and monitor have 20 seconds by default: give a slow one
more.

If a broken machine does not start, its reboot times out. It then counts as fenced if the device says that it is off,
and the cluster tries to switch it on after that.
"""
