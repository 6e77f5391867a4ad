r"""What each release has stored, as files, and the tests that today's version opens them. The tests need no git.

`python -m tests.stored COMMIT` runs a listed release, and writes its folder, such as `0.5.0-c55188b0/`. Never change or
remake a folder to get a test through: users have such files.

    killed/                 node1 of three nodes as a crash leaves it: the whole log, much of it in the WAL
    stopped/                the same node after 400 more commits, which make a checkpoint, and a clean stop
      state.tar.xz          its state directory without `shims/`; words stand for the boot of the machine
      configuration.crm     `configure show` of that release
      configuration.xml     `configure show xml` of that release; the first two could not write control characters
      answers.json          its daemon's history, and the quorum and tickets of its status
    shadows.tar.xz          the shell's state directory, with the shadow `trial`
    cluster.backup          made with the configuration of `killed/`; its key has never had another cluster

Releases before 0.5.0 ran the same commands as far as they had them: tickets, remote nodes and backups from c46dc480 on,
holds from 0.3.0, distrusted devices from 0.4.0. If they took it, they also stored what is refused or masked today:

- control characters in the meta attribute `owner` of `coloured`, and in the attribute `colour` of node1
- the node `-oLogLevel`, whose name looks like an option
- the location `addresses`, whose pattern hung the DC on a long name
- passwords in the commands of the history
- in `0.1.0-bba83655/oversized/`, a configuration of 16 MB

The commits 9e44340c and 589765f8 differ from the listed ones of 0.4.0 and 0.5.0 only in tests, so they store the same.
"""
