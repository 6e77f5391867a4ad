"""Checks of the source itself, and the conventions that a reviewer has to check.

Copies of the same code come to disagree, and no test finds them all. Use these places instead of writing another.

In the daemon and the library that both programs share:

- Read a cluster property, by any of its names: `hashelld/cib/properties.py`
- Ask about a resource: is it promotable, what contains it, its parameters with its template, what it mounts:
  `hashelld/cib/resources.py`
- Ask what a resource needs or what needs it; open sets, tags and templates: `hashelld/cib/relations.py`
- Ask which nodes can be fenced, and by what: `hashelld/takeover/coverage.py`
- Call a fencing agent: `hashelld/agents/fence.py`; the shell through `hashell/client/device_calls.py`
- Give an agent its basic environment, and run a script without `#!`: `hashelld/config/programs.py`
- Read a name in a line of `blocked` or `fencing` of a status: `hashelld/wire/work.py`
- A regular expression that a user wrote: `hashelld/model/regex/matching.py`
- Check a name: `hashelld/model/names.py`
- Refuse something in every commit, whatever way it came: `hashelld/cib/verify/admission.py`
- Object to a dangerous setting of a resource or device: `hashelld/cib/risks.py`
- Counts and lists in messages: `hashelld/model/wording.py`
- Decide whether a change crosses a procedure: `hashelld/cib/crossing.py`
- Write a duration: What was measured: `span_text` in `hashell/views/incident_text.py`. A setting, as it is typed:
  `hashelld/model/duration.py`
- Ask whether a missing node deserves a warning: `hashelld/core/clean_stops.py`
- Name, make and find the constraints of move and ban: `hashelld/cib/moves.py`
- Say what is a secret, and mask it: `hashelld/model/secrecy/`
- Plan until the cluster is idle: `hashelld/forecast/rounds.py`
- Repeat a message that got no answer: `hashelld/core/repeats.py`
- Read a file that is not the user's, up to a limit: `hashelld/config/reading.py`; TOML: `hashelld/config/toml.py`
- In the daemon, make a call that may hang: `hashelld/io/calls.py`; writes in `hashelld/io/writer.py`.
  `tests/e2e/disks/test_loop_calls.py` watches the loop
- Say which errors show a dead disk, and when they have lasted: `hashelld/model/dead_disks.py`
- Keep a private JSON file for the next daemon: `hashelld/io/agents/state_folder.py`
- Ask a network who has an address: `hashelld/io/addresses/duplicates.py`
- Make a checksum: `hashelld/model/checksum.py`
- Suggest a word for a misspelled one: `suggest` in `hashelld/cib/diagnostic.py`; to correct a command, `nearest`
- Ask whether an action or a result is a probe: `is_probe` in `hashelld/model/action.py` and
  `hashelld/model/history.py`
- Name the attribute of a promotion score: `PROMOTION_SCORE` in `hashelld/model/score.py`
- Read interfaces, addresses and routes once for many addresses: `hashelld/io/addresses/snapshot.py`
- Read the name of a process: `program_name` in `hashelld/io/agents/journal.py`
- Remove or mark what a terminal must not get: `hashelld/model/controls.py`
- Make a number of digits: `hashelld/model/number.py`
- Count the outages of a group or a crash loop as one: `hashell/views/incident_text.py`

In the shell:

- Ask what a node lacks for a resource or device: `hashell/planning/lacks.py`
- Choose the monitors that an agent advises: `hashell/configuration/monitors.py`
- Judge a systemd unit: `hashell/configuration/units/flaws.py`
- Ask whether there is a quorum without some nodes: `hashell/planning/readiness/voters.py`
- Ask whether a node's copy of a disk or database is up to date: `hashell/planning/stale_copies.py`
- Ask whether the cluster is fit to be disturbed: `hashell/cluster/fitness.py`
- Record that a procedure has not ended: `hashell/cluster/procedures/recording.py`; read it with
  `hashelld/cib/procedures.py`
- Say what is wrong with the cluster: `hashell/status/findings/find.py`
- Say which entries of the log are one command: `hashell/status/command_steps.py`; `hashell/session/marking.py` marks
  them
- Local times: `hashell/views/times.py`
- Where a resource is at home, and whether it can go there: `hashell/planning/failback/away.py`; the homes of all
  services in `preferred.py`
- Print text, or let an outcome leave: `hashell/views/redaction/`; `clear_text.py` lists the commands that print secrets
- Commit a temporary change, and take it back: `hashell/configuration/objects.py`
- Handle a signal, or keep it from a cleanup: `hashell/interrupts.py`
- Show progress: `hashell/views/progress.py`
- Say what the cluster is doing, in words: `hashell/planning/waiting/activity.py`
- Draw with rich: `hashell/views/rich_text.py`
- Preview a change, ask about it, tell its effect: `hashell/configuration/gate/gate.py`
- Say what keeps a command from its effect: Set `session.running.goals` (`hashell/session/goals.py`);
  `hashell/planning/obstacles/suspects.py` has the obstacles
- Plan in the shell, within bounds: `hashell/planning/engine.py`
- Keep what the policy engine has made of a state, for later commands: `hashell/status/kept.py`
- Say which work and which failures belong to a command: `hashell/planning/waiting/reach.py`
- Wait for a state: `hashell/session/retry.py`
- Read or replace a user's file: `hashell/files.py`
- Take the output of a program, up to a limit: `hashell/client/output.py`
- Write hashelld.toml: `hashell/cluster/config_files.py`
- Replace the key or hashelld.toml of this machine: `hashell/cluster/overwriting.py`
- Bring secrets to another machine: `hashell/cluster/secrets.py`
- Work on the machine of a node: the service, its hashelld.toml: `hashell/cluster/machines.py`
- Run a script on a node, and read its answer: `hashell/cluster/ssh/runner.py`
- Ask a machine for its networks, and whether it has an address: `hashell/cluster/networks.py`
- Choose the links of an imported cluster: `hashell/migration/links/settle.py`
- Choose the login for a node: `hashell/cluster/ssh/logins.py`
- Open, share and pace the connections of ssh: `hashell/cluster/ssh/peer.py`
- Make a machine a node, an arbiter or a replacement: `hashell/cluster/init/steps.py`
- Ask whether a firewall is in the way of the daemons: `hashell/cluster/firewall/check.py`
- Change a file on a node: `hashell/cluster/ssh/put.sh`
- Find the service of a cluster on an arbiter's machine: `hashell/cluster/instances.py`
- Know whether a daemon belongs to a demo: `hashell/client/demo_folder.py`
- Talk to a daemon: `hashell/client/zmq.py`
- Say that an answer is of a shadow or file: `hashell/session/source.py`
- Choose the client: `hashell/client/connect.py`
- Say what fits at the cursor, for the prompt and other shells: `hashell/grammar/completion/complete.py`
- Say what a refused line was meant to be: `hashell/compat/corrections.py`
- Put a constraint into words: `hashell/configuration/constraint_words.py`
- Say which commands are daily ones, and which of several ways is the usual one: `hashell/grammar/daily.py`
- Describe a resource or a node, for `describe` and `mon`: `hashell/status/description.py`
- Divide a line at `;`, `>`, `!` and a pipe: `hashell/grammar/lines.py`
- Put an event into words: `hashell/status/events.py`; live changes in `hashell/status/changes.py`
- Measure an outage by the records of operations: `hashell/planning/interruptions.py`
- Follow events in a thread: `hashell/client/follow.py`

Words with one meaning:

- A finding is one thing that is wrong with a cluster. A check of a configuration returns a diagnostic.
- An outlet is a socket of a power switch. Output leaves through the redaction.
- Remote means a remote node, not `--host` or a command that the web UI runs.

The name of a request, a record or a plan of the shell says what it is for: `RollingPlan`, not `Plan`.

Files whose messages the shell decodes, such as `hashelld/wire/client.py`, do not have `from __future__ import
annotations`: msgspec would compile each annotation again whenever a command starts.
"""
