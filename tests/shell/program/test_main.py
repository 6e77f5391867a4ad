"""The program `hashell`: its options, scripts, exit codes and output."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from hashell.api.cli.errors import reporting_errors
from hashell.api.cli.options import parse
from hashell.client.daemon import DaemonSocket
from hashell.client.offline import OfflineClient
from hashell.distributions import how_to_install, own_os_release
from hashell.errors import Usage
from hashell.main import main
from hashelld.model.resource import value_of
from hashelld.wire.client import GetCib
from tests.labs.worlds import SMALL, WIDE


ROOT = Path(__file__).resolve().parents[3]
GOOD = "configure\nproperty stonith-enabled=false\nnode n1\ncommit\n"


@pytest.fixture
def run(tmp_path, capsys):
    """Runs hashell on a file in a temporary folder; returns (exit code, output, messages)."""

    def hashell(*words: str, script: str | None = None) -> tuple[int, str, str]:
        options = ["--cib", str(tmp_path / "cib.crm")]
        if script is not None:
            (tmp_path / "script").write_text(script)
            options += ["-f", str(tmp_path / "script")]
        code = main([*options, *words])
        return (code, *capsys.readouterr())

    return hashell


@pytest.fixture
def written(tmp_path):
    """Reads that file."""
    path = tmp_path / "cib.crm"
    return lambda: path.read_text() if path.exists() else ""


def test_options_end_at_the_command():
    arguments = parse(["--json", "--cib=x", "-y", "resource", "stop", "--wait", "web"])
    assert arguments.flags == {"json", "yes"}
    assert arguments.values == {"cib": "x"}
    assert arguments.words == ["resource", "stop", "--wait", "web"]
    assert parse(["--", "-x"]).words == ["-x"]


@pytest.mark.parametrize(
    ("words", "wait_ms"),
    [(["--wait"], None), (["-w", "30s"], 30_000), (["--wait", "2min"], 120_000), (["--wait=1.5s"], 1_500)],
)
def test_how_long_it_is_waited(words, wait_ms):
    arguments = parse([*words, "resource", "stop", "web"])
    assert (arguments.flags, arguments.wait_ms) == ({"wait"}, wait_ms)
    assert arguments.words == ["resource", "stop", "web"]


@pytest.mark.parametrize(
    ("words", "code", "kind"),
    [
        (["--json", "nosuch"], 2, "usage"),
        (["configure", "show", "nosuch", "--json"], 2, "usage"),
        (["--json", "configure", "property", "stonith-enabled=perhaps"], 1, "refused"),
        (["--json", "--nosuch"], 2, "usage"),
    ],
)
def test_errors_are_json_for_scripts(run, words, code, kind):
    found, out, err = run(*words)
    told = json.loads(err)
    assert (found, out) == (code, "")
    assert (told["type"], told["kind"], told["exit_code"]) == ("error", kind, code)
    assert told["text"]


@pytest.mark.parametrize(
    "argv",
    [
        ["--nosuch"],
        ["--cib"],
        ["-f", "x", "status"],
        ["--cib", "x", "--socket", "y"],
        ["--json=1"],
        ["-z"],
        ["--wait=soon"],
    ],
)
def test_a_wrong_command_line(argv, capsys):
    with pytest.raises(Usage):
        parse(argv)
    assert main(argv) == 2
    assert capsys.readouterr().err.startswith("error: ")


def test_version_and_help(capsys):
    assert main(["--version"]) == 0
    assert capsys.readouterr().out.startswith("hashell ")
    assert main(["--help"]) == 0
    assert "Exit status:" in capsys.readouterr().out


def test_no_cluster(capsys, tmp_path):
    assert main(["--socket", str(tmp_path / "none"), "status"]) == 3
    captured = capsys.readouterr()
    assert captured.out == ""
    assert "No hashelld answers" in captured.err
    assert "hashell cluster " in captured.err  # start or init: a machine that runs tests may have a cluster.


def test_a_machine_without_a_cluster_is_told_how_to_get_one(tmp_path):
    missing = str(tmp_path / "none")
    told = str(DaemonSocket(missing, config=missing).unreachable("does not exist"))
    assert "hashell cluster init" in told
    assert "hashell demo" in told


def test_a_single_statement_is_committed_at_once(run, written):
    code, _out, _err = run("configure", "property", "stonith-enabled=false")
    assert code == 0
    assert "stonith-enabled=false" in written()


@pytest.mark.parametrize("value", ['it\'s "a  b" \\ c', "C:\\dir", "a'b\"c", "", "grün", "#x", "$HOME `x` !"])
def test_words_are_taken_literally(run, tmp_path, value):
    assert run("configure", "node", "n1", "attributes", f"note={value}")[0] == 0
    cib = OfflineClient(str(tmp_path / "cib.crm")).ask(GetCib()).cib
    assert value_of(cib.nodes[0].attributes, "note") == value


@pytest.mark.parametrize(
    ("words", "code"),
    [
        (["configure", "er"], 2),
        (["nosuch"], 2),
        (["configure", "property", "stonith-enabled=perhaps"], 1),
        (["configure", "delete", "nosuch"], 2),
        (["configure", "node", "n1"], 0),
    ],
)
def test_exit_codes(run, words, code):
    assert run(*words)[0] == code


def test_a_script_commits_with_its_own_commit_command(run, written):
    code, _out, err = run(script=GOOD)
    assert (code, err) == (0, "")
    assert "node n1" in written()


@pytest.mark.parametrize(
    ("script", "line", "text"),
    [
        ("configure\nproperty stonith-enabled=false\nnosuch x\ncommit\n", 3, "no command 'nosuch'"),
        ("configure\n\n# comment\nnode n1 \\\n  attributes \\\n  a=1\ndelete nosuch\n", 7, "nosuch"),
        ("configure\nnode n1 \\\n bad=' \\\n x\n", 2, ""),
        ("nosuch\n", 1, "no command"),
    ],
)
def test_a_script_stops_at_the_first_error(run, written, tmp_path, script, line, text):
    code, _out, err = run(script=script)
    assert code == 1
    assert err.startswith(f"error: {tmp_path}/script:{line}: ")
    assert text in err
    assert written() == ""


def test_uncommitted_changes_at_the_end_are_an_error(run, written):
    code, _out, err = run(script=GOOD.replace("commit\n", ""))
    assert code == 1
    assert "uncommitted changes" in err
    assert written() == ""


def test_earlier_commits_of_a_failed_script_stay(run, written):
    assert run(script=GOOD + "nosuch\n")[0] == 1
    assert "node n1" in written()


def test_quit_ends_a_script_unless_there_is_a_draft(run):
    assert run(script="quit\nnosuch\n")[0] == 0
    assert run(script="configure\nnode n1\nquit\n")[0] == 1


def test_a_missing_script(run, tmp_path):
    assert main(["-f", str(tmp_path / "nosuch")]) == 1


def test_completion_prints_tabs_and_no_errors(run):
    run(script=GOOD)
    code, out, err = run("--complete", "configure delete n")
    assert (code, out, err) == (0, "n1\tnode\n", "")
    assert run("--complete", "configure nosuch 'x")[1:] == ("", "")


def in_a_process(*words, **options):
    command = [sys.executable, "-m", "hashell", *words]
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False, timeout=30, **options)


def test_standard_input_is_a_script(tmp_path):
    path = tmp_path / "x.crm"
    done = in_a_process("--cib", str(path), input=GOOD)
    assert (done.returncode, done.stderr) == (0, "")
    assert in_a_process("--cib", str(path), "configure", input="node n2\ncommit\n").returncode == 0
    assert "n2" in path.read_text()


@pytest.mark.gate
def test_what_configure_reads_is_committed_at_its_end(tmp_path):
    path = tmp_path / "x.crm"
    done = in_a_process("--cib", str(path), "configure", input="crm(live)configure# node n1\nnode n2\n")
    assert (done.returncode, path.read_text()) == (0, "node n1\nnode n2\n")
    assert in_a_process("--cib", str(path), "configure", input="node n3\nnosuch\n").returncode == 1
    assert "n3" not in path.read_text()


@pytest.mark.world(WIDE)
@pytest.mark.parametrize("locale", ["C", WIDE.locale])
def test_text_is_utf8_whatever_the_locale_says(tmp_path, locale):
    other = os.environ | {"LC_ALL": locale, "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"}
    path = tmp_path / "x.crm"
    words = ("--cib", str(path), "configure", "node", "n1", "description=Büro€")
    assert in_a_process(*words, env=other).stderr == ""
    shown = in_a_process("--cib", str(path), "configure", "show", env=other, encoding="utf-8")
    assert shown.stdout == path.read_text(encoding="utf-8") == 'node n1 description="Büro€"\n'


@pytest.mark.world(WIDE)
@pytest.mark.parametrize("name", ["größe€".encode(), b"gr\xf6\xdfe"])
def test_a_file_has_the_name_that_was_typed_whatever_the_locale_says(tmp_path, name):
    other = os.environ | {"LC_ALL": WIDE.locale, "PYTHONUTF8": "0"}
    path = tmp_path / f"{os.fsdecode(name)}.crm"
    path.write_text("node n1\n")
    Path(f"{path}.script").write_text("configure show\n")
    for words in (("configure", "show"), ("-f", f"{path}.script")):
        assert in_a_process("--cib", str(path), *words, env=other).stdout == "node n1\n"


@pytest.mark.world(WIDE)
def test_so_has_a_file_that_a_command_names(tmp_path):
    other = os.environ | {"LC_ALL": WIDE.locale, "PYTHONUTF8": "0"}
    path = tmp_path / "größe.xml"
    script = f"configure node n1\nconfigure save {path}.saved\nconfigure show > {path}.shown\n"
    assert in_a_process("--cib", str(path), "-f", "-", input=script, env=other, encoding="utf-8").stderr == ""
    assert {one.name for one in tmp_path.glob("gr*")} == {"größe.xml", "größe.xml.saved", "größe.xml.shown"}
    assert "n1" in in_a_process("pcs", "-f", str(path), "cluster", "cib", env=other).stdout


@pytest.mark.world(SMALL)
def test_a_byte_that_is_not_utf8_is_printed_in_any_language(tmp_path):
    """Python refuses that in every locale but C and C.UTF-8."""
    path = tmp_path / os.fsdecode(b"gr\xfcn.crm")
    path.write_text("node n1\nproperty stonith-enabled=false\n")
    shown = in_a_process("--cib", str(path), "simulate", errors="surrogateescape")
    assert (shown.returncode, path.name in shown.stdout) == (0, True), shown.stderr


def test_a_closed_pipe_is_not_an_error(tmp_path):
    command = f"{sys.executable} -m hashell --help | true; exit ${{PIPESTATUS[0]}}"
    done = subprocess.run(["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, check=False, timeout=30)
    assert done.returncode in (0, 141)
    assert done.stderr == ""


@pytest.mark.parametrize("words", [("--help",), ("version",), ("--json", "version"), ("configure", "show", "xml")])
def test_output_to_a_full_disk_is_no_internal_error(tmp_path, words):
    (tmp_path / "cib.crm").write_text("node n1\n")
    command = [sys.executable, "-m", "hashell", "--cib", str(tmp_path / "cib.crm"), *words]
    with Path("/dev/full").open("w") as full:
        done = subprocess.run(
            command, cwd=ROOT, stdout=full, stderr=subprocess.PIPE, text=True, check=False, timeout=60
        )
    assert done.returncode == 1
    assert "cannot write: no space left on device" in done.stderr
    assert "internal" not in done.stderr


@pytest.mark.parametrize("is_packaged", [False, True])
def test_without_tornado_the_advice_installs_it_for_this_python(is_packaged):
    """The environment of the Debian package has no pip."""
    code = "import sys; sys.modules['tornado'] = None; from hashell.main import main; "
    if is_packaged:
        code += "sys.prefix = '/usr/lib/hashell'; "
    code += "sys.exit(main(['web']))"
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=False, timeout=60
    )
    is_system = is_packaged or sys.executable == "/usr/bin/python3"
    packaged = how_to_install(own_os_release(), "python3-tornado")
    advice = packaged if is_system else f"{sys.executable} -m pip install tornado"
    assert (done.returncode, done.stderr.endswith(f"Install it: {advice}\n")) == (1, True), done.stderr


def loaded_by(*words):
    code = (
        "import sys; from hashell.main import main; "
        f"main({list(words)!r}); sys.stderr.write('\\n' + ' '.join(sys.modules))"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True, timeout=30
    )
    return set(done.stderr.rsplit("\n", 1)[1].split())


def test_the_version_loads_few_modules():
    assert not loaded_by("--version") & {"zmq", "rich", "prompt_toolkit", "asyncio", "argparse"}


def test_a_single_command_does_not_load_the_prompt(tmp_path):
    loaded = loaded_by("--socket", str(tmp_path / "none"), "status")
    assert "msgspec" in loaded
    heavy = {"zmq", "rich", "prompt_toolkit", "pygments", "asyncio", "argparse", "dataclasses", "xml.etree.ElementTree"}
    assert not loaded & heavy


def test_a_script_takes_semicolons_and_files_but_starts_no_program(run, tmp_path):
    assert run(script=f"{GOOD}show n1 > {tmp_path}/out; show n1 >> {tmp_path}/out\n")[0] == 0
    assert (tmp_path / "out").read_text() == "node n1\n" * 2
    for line in ("!touch {}", "status; !touch {}", "status | tee {}"):
        assert run(script=line.format(tmp_path / "made"))[0] == 1
    assert not (tmp_path / "made").exists()


@pytest.mark.gate
@pytest.mark.parametrize("words", [["conf"], ["Configure"], ["crm", "conf"]])
def test_a_level_reads_standard_input_however_it_is_spelled(tmp_path, words):
    path = tmp_path / "x.crm"
    done = in_a_process("--cib", str(path), *words, input="node n1\n")
    assert (done.returncode, path.read_text()) == (0, "node n1\n")


def test_tags_and_rights_in_xml_name_a_node_by_its_number(tmp_path):
    path = tmp_path / "x.xml"
    text = """<cib validate-with="pacemaker-3.0"><configuration><crm_config/><nodes><node id="n12" uname="fir"/></nodes>
    <resources/><constraints/><tags><tag id="cellar"><obj_ref id="{0}"/></tag></tags><acls><acl_role id="r">
    <acl_permission id="p" kind="read" reference="{0}"/></acl_role></acls></configuration><status/></cib>"""
    for name, code in (("n12", 0), ("n13", 1)):
        path.write_text(text.format(name))
        assert in_a_process("--cib", str(path), "configure", "verify").returncode == code


@pytest.mark.parametrize("options", [(), ("--force",)])
def test_a_file_gets_no_node_that_ssh_would_take_for_an_option(run, written, options):
    code, _, said = run(*options, "configure", "node", "-oLogLevel")
    assert (code, written()) == (1, "")
    assert "'-oLogLevel' is not a valid node name" in said


def test_a_file_that_has_such_a_node_can_be_changed(run, written, tmp_path):
    (tmp_path / "cib.crm").write_text("node -oLogLevel\n")
    assert run("configure", "property", "stonith-enabled=false")[0] == 0
    assert "stonith-enabled=false" in written()


def test_only_its_owner_can_read_a_new_file(run, tmp_path):
    before = os.umask(0o022)
    try:
        assert run("configure", "node", "n1")[0] == 0
    finally:
        os.umask(before)
    assert (tmp_path / "cib.crm").stat().st_mode & 0o777 == 0o600


def test_a_byte_that_is_not_utf_8_is_no_internal_error(run, written):
    code, _, said = run("--force", "configure", "property", os.fsdecode(b"note=caf\xe9"))
    assert (code, written()) == (1, "")
    assert said.startswith("error: the byte 0xe9 is not UTF-8")


def test_ctrl_c_while_a_class_is_created_is_no_internal_error(capsys):
    class Interrupted:
        def __set_name__(self, _owner, _name):
            raise KeyboardInterrupt

    assert reporting_errors(lambda _words: type("Loading", (), {"value": Interrupted()}), []) == 130
    assert capsys.readouterr().err == ""
