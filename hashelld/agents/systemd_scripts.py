"""The shell scripts that start, stop and look at a systemd unit. Each gets the unit and the timeout in milliseconds.

They print the unit's properties as `systemctl show` does. On a slow machine, each call of systemctl takes a second, and
a reload several. So they reload only if systemd keeps the unit in memory: otherwise it reads the unit's files anyway.

There are two drop-ins. `50-hashelld.conf` has the order at shutdown. It keeps that name because units that earlier
releases have started have this file, and a stop has to remove it. `~hashelld.conf` forbids restarts: of all drop-ins,
the one whose name sorts last wins.

While systemd executes itself again, as at each update of libc, systemctl loses its connection, but units and jobs go
on. So the scripts repeat such a call.
"""

from __future__ import annotations

from typing import Final


ASKING: Final = "hashell-asks-systemd"
"""If a script's output ends with this line, systemd has not answered, and the script has started nothing."""
WORKING: Final = "hashell-waits-for-systemd"
"""With a third argument, a start or stop ends in time with this line while systemd is at work. It is then run again."""

_COMMON: Final = r"""
set -f
unit=$1 timeout_ms=$2 may_continue=$3 nl='
'
note='# Written by hashelld while the cluster runs this unit.'
folder=/run/systemd/system/$unit.d
order=$folder/50-hashelld.conf
last=$order
case $unit in *.service) last=$folder/~hashelld.conf ;; esac
properties=Id,LoadState,ActiveState,SubState,Job,Result,Type,MainPID,ExecMainStatus,KillMode,ControlGroup
properties=$properties,DropInPaths,NeedDaemonReload,Triggers,ConsistsOf,Accept,ExecMainCode,InvocationID

# Sets `now`, in milliseconds since the boot.
clock() {
	read -r now _ </proc/uptime
	now=$((${now%.*} * 1000 + 1${now#*.}0 - 1000))
}
clock
asking=hashell-asks-systemd patience_ms=$((timeout_ms * 9 / 10))
# The daemon repeats a monitor itself, and a long probe would hold up other resources.
case $0 in start | stop | release) ;; *) patience_ms=$((patience_ms < 2000 ? patience_ms : 2000)) ;; esac
patience_end=$((now + patience_ms))
may_repeat() { clock && [ $now -lt $patience_end ] && sleep 0.1; }
# Runs systemctl until it keeps its connection to the end. Sets `said` and `code`.
tell() {
	while :; do
		said=$("$@" 2>&1)
		code=$?
		case $code:$said in
		0:*) return ;;
		*'D-Bus connection'* | *' disconnected'* | *'Transport endpoint'* | *'Failed to connect to '* | \
		*': Connection '* | *': Broken pipe'* | *org.freedesktop.systemd1*) may_repeat && continue ;;
		*) return ;;
		esac
		echo "$asking"
		printf '%s\n' "$said" >&2
		exit 1
	done
}
# The timeout of uutils looks for the end of its program only every 0.1 s. Ubuntu has that of GNU beside it.
if command -v gnutimeout >/dev/null; then timeout=gnutimeout; else timeout=timeout; fi
# This ends only the waiting for a job, with the code 124.
briefly="$timeout --foreground $((timeout_ms / 3000 + 1))"
continue_later() { [ -z "$may_continue" ] || { echo hashell-waits-for-systemd && exit 1; }; }
# Sets `daemon` to the service that this script runs in.
find_daemon() {
	daemon=hashelld.service
	while read -r line; do
		case $line in 0::*.service | *:name=systemd:*.service) daemon=${line##*/} ;; esac
	done </proc/self/cgroup
}
# A systemd that hangs has not answered after D-Bus's usual time. A start would fail for that, so it waits on.
case $0 in start) in_time= ;; *) in_time="$timeout --foreground 25" ;; esac
# Asks for the properties of units, and sets a variable for each property of the first one.
show() {
	echo "$asking"
	until rest=$($in_time systemctl show -p "$properties" -- "$@" 2>/dev/null)$nl$nl; do
		[ $? != 124 ] || exit 1
		may_repeat && continue
		rest=$(systemctl show -p "$properties" -- "$@")$nl$nl && break # Only the last complaint is of interest.
		exit 1
	done
	echo
	next_unit
}
next_unit() {
	shown=${rest%%"$nl$nl"*} rest=${rest#*"$nl$nl"}
	IFS=,
	for name in $properties; do eval "$name="; done
	IFS=$nl
	for line in $shown; do
		case ,$properties, in *,"${line%%=*}",*) eval "${line%%=*}=\${line#*=}" ;; esac
	done
	unset IFS
}
# Does the process run? Sets `state` to its letter in ps.
lives() {
	{ read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
	state=${line##*) }
	state=${state%% *}
	[ "$state" != Z ]
}
# Prints the exit status or signal with which the shown unit has failed: of its main process, or else of a command.
print_exit_status() {
	case $Result:$ExecMainCode:$ExecMainStatus in
	exit-code:1:[1-9]* | signal:2:* | core-dump:3:*) echo "ExitStatus=$ExecMainStatus" && return ;;
	exit-code:*) how=exited ;;
	signal:*) how=killed ;;
	core-dump:*) how=dumped ;;
	*) return 0 ;;
	esac
	$timeout --foreground 2 systemctl show -p ExecStartPre,ExecStart,ExecStartPost,ExecMount -- "$unit" 2>/dev/null |
		sed -n "s/.* ignore_errors=no .* code=$how ; status=\([1-9][0-9]*\).*/ExitStatus=\1/p"
}
write_order() {
	find_daemon
	[ "$daemon" = hashelld.service ] || daemon="hashelld.service $daemon"
	{ [ -d "$folder" ] || mkdir -p "$folder"; } &&
		printf '%s\n' "$note" '[Unit]' "Before=$daemon" IgnoreOnIsolate=yes >"$order"
}
"""

_SURVEY: Final = r"""
# Adds the shown unit to `running`, or to `left` if systemd has given up on its processes.
classify() {
	case $ActiveState:${Job#0}:$Id:$KillMode in
	inactive::*.service:control-group | inactive::*.service:mixed | \
	failed::*.service:control-group | failed::*.service:mixed)
		if [ -n "$ControlGroup" ] && grep -qsx 'populated 1' \
			"/sys/fs/cgroup$ControlGroup/cgroup.events" "/sys/fs/cgroup/unified$ControlGroup/cgroup.events"; then
			left="$left $Id"
		fi ;;
	inactive::* | failed::*) ;;
	*) running="$running $Id" ;;
	esac
}
# Sets `parts` to the units that the shown one starts on demand, quoted for the shell as systemctl prints them.
find_parts() {
	parts=$Triggers
	[ "$Accept" != yes ] || parts="'${Id%.socket}@*.service'"
}
# One with a drop-in is a resource itself.
classify_parts() {
	[ -n "${parts# }" ] || return 0
	eval "show $parts"
	while [ -n "$Id" ]; do
		case $DropInPaths in */50-hashelld.conf*) ;; *) classify ;; esac
		next_unit
	done
}
report() { printf '%s\n' "$own" "Running=$running" "Left=$left"; }
"""

START: Final = (
    _COMMON
    + r"""
# Is it too early to tell whether the program stays? While it computes or reads the disk, it is still starting.
is_early() {
	clock
	[ "$MainPID" = 0 ] || lives "$MainPID" || return 1
	case $MainPID:$state in 0:*) ;; *:[RD]) [ $now -lt $latest ] && return 0 ;; esac
	[ $now -lt $earliest ] && [ $now -lt $latest ]
}
# Follows the required units that are not active. The last one that has failed is the cause of the others.
print_dependencies() {
	properties=Id,ActiveState,Requires,Requisite,BindsTo failed= inactive=
	show "$unit"
	own=$Id required="$Requires $Requisite $BindsTo"
	while eval "set -- $required" && [ $# != 0 ]; do
		show "$@"
		required=
		while [ -n "$Id" ]; do
			case "$ActiveState: $own$inactive " in active:* | *" $Id "*) ;; *)
				inactive="$inactive $Id" required="$required $Requires $Requisite $BindsTo"
				[ "$ActiveState" != failed ] || failed=$Id ;;
			esac
			next_unit
		done
	done
	printf '%s\n' "FailedDependency=$failed" "InactiveDependencies=$inactive"
}

[ -s "$order" ] || write_order
if [ "$last" != "$order" ] && [ ! -s "$last" ]; then
	printf '%s\n' "$note" '[Service]' Restart=no RestartForceExitStatus= >"$last"
fi
clock
began=$now
trap 'rm -f "$order" "$last"' EXIT # No stop follows a start that never reached systemd.
find_daemon
show "$daemon" "$unit"
# The daemon's stop waits for this start. With any order between the two, systemd would make the start wait instead.
case $ActiveState:${Job#0} in activating:* | *:) is_ending= ;; *) is_ending=1 && rm -f "$order" ;; esac
next_unit
before=$ActiveState:$InvocationID
clock
# On a machine that is slow to answer, programs are also slow to fail.
wait_ms=$(((now - began) * 4))
case $is_ending$LoadState:$NeedDaemonReload:$DropInPaths in
masked:no:* | loaded:no:*"/${last##*/}"*) ;;
*) tell systemctl daemon-reload ;;
esac
trap - EXIT
asking=
tell ${may_continue:+$briefly} systemctl start -- "$unit"
printf '%s\n' "$said" >&2
clock
earliest=$((now + (wait_ms > 200 ? wait_ms : 200)))
latest=$((now + (timeout_ms < 8000 ? timeout_ms / 4 : 2000)))
show "$unit"
if [ $code = 124 ]; then
	[ -z "${Job#0}" ] || [ "$is_ending:$ActiveState" = 1:inactive ] || continue_later
	code=0
fi
while [ $code = 0 ]; do
	# A program of another type has told systemd that it is ready, or has done its work.
	case $Type:$SubState in simple:running | exec:running | idle:running | forking:running) ;; *) break ;; esac
	while is_early; do sleep 0.04; done
	lives "$MainPID" && break
	ended=$MainPID
	show "$unit"
	if [ "$MainPID" = "$ended" ]; then
		[ "$ended" != 0 ] && [ $now -lt $((latest + timeout_ms / 4)) ] || break
		sleep 0.04 # systemd has not noticed the end yet.
	elif [ $now -ge $latest ]; then
		break
	fi
done
printf '%s\n' "$shown"
case $code:$ActiveState in 0:active | 0:reloading | 0:refreshing) exit 0 ;; esac
print_exit_status
case $code:$said in
0:*) [ "$before" != "failed:$InvocationID" ] || echo Result= ;; # systemd has skipped it, so the result is an old one.
*'A dependency job'*) print_dependencies ;;
*'Job for '*' failed'*) [ "$before" != "failed:$InvocationID" ] || echo StartRefused=yes ;;
esac
exit 1
"""
)
"""Ends with 0 if the unit is active, and its program has outlived its start. The stop removes the drop-ins.

The program has to live for 0.2 seconds, as that of `ocf:hashell:Process`. On a slow machine, or while the program is
busy, that becomes up to 2 seconds, which is what Pacemaker 2.1 waits.
"""

STOP: Final = (
    _COMMON
    + _SURVEY
    + r"""
survey() {
	running= left=
	show "$unit" "$daemon"
	own=$shown loaded=$DropInPaths main=${main:-$MainPID}
	run=$InvocationID
	classify
	if [ -z "$running$left" ] && lives "${main:-0}"; then left=" $Id"; fi
	find_parts
	parts="$parts $ConsistsOf"
	next_unit
	daemon_job=${Job#0}
	classify_parts
}
forget_dropins() {
	case $loaded in *hashelld.conf*) tell systemctl daemon-reload ;; esac
	loaded=
}
# Does a stop wait for something else than the daemon's end? At a shutdown, that gets half of the timeout.
waits_for_others() {
	jobs=$(systemctl list-jobs --no-legend --full) || return 1
	is_waiting= is_busy= is_shutdown=
	IFS=$nl
	for line in $jobs; do
		unset IFS
		set -- $line
		case "$running " in *" $2 "*) [ "$4" != waiting ] || is_waiting=1 ;; esac
		[ "$4" != running ] || [ "$2" = "$daemon" ] || is_busy=1
		[ "$2" != shutdown.target ] || is_shutdown=1
	done
	unset IFS
	clock
	[ -n "$is_waiting" ] && [ -n "$is_busy" ] && { [ -z "$is_shutdown" ] || [ $now -lt $((began + timeout_ms / 2)) ]; }
}
# The daemon waits for this stop, so the stop must not wait for the daemon. But the drop-in orders it so, and at a
# shutdown the targets of the early boot do, for mounts and sockets.
stop_before_daemon() {
	forget_dropins
	tell systemctl stop --no-block -- $running
	while waits_for_others; do
		[ $now -lt $((began + timeout_ms / 2)) ] || continue_later
		sleep 0.2
	done
	tell ${may_continue:+$briefly} systemctl stop --job-mode=ignore-dependencies -- $running
}

clock
began=$now main= said=
find_daemon
if [ -e "$order" ] || [ -e "$last" ]; then rm -f "$order" "$last"; fi
survey
echo "StoppingPID=$main"
for _ in 1 2 3; do
	[ -n "$running" ] || break
	if [ -n "$daemon_job" ]; then
		stop_before_daemon
	else
		tell $briefly systemctl stop -- $running # The daemon may be told to stop meanwhile.
	fi
	survey
	[ $code != 124 ] || [ -z "$running" ] || continue_later
done
while [ -z "$running" ] && [ -n "$left" ] && clock && [ $now -lt $((began + timeout_ms * 4 / 5)) ]; do
	sleep 0.2
	survey
done
complaint=$said
forget_dropins
report
[ -z "$running$left" ] && exit 0
# The node may be fenced before anybody has asked for its journal. So the usual cause is a part of the result.
case $unit:$run in *.mount:?*)
	$timeout 1 sh -c 'journalctl --sync; journalctl --quiet --lines=20 --output=cat "_SYSTEMD_INVOCATION_ID=$1"' \
		journal "$run" 2>/dev/null | grep -q 'target is busy' && echo Busy=yes ;;
esac
printf '%s\n' "$complaint" >&2
exit 1
"""
)
"""Ends with 0 if nothing runs any more: not the unit, what it has triggered, or what is `PartOf` it."""

RELEASE: Final = (
    _COMMON
    + r"""
if [ -e "$order" ] || [ -e "$last" ]; then rm -f "$order" "$last" && tell systemctl daemon-reload; fi
"""
)
"""Removes the drop-ins, and leaves the unit running."""

PROBE: Final = (
    _COMMON
    + _SURVEY
    + r"""
running= left=
show "$unit"
own=$shown
case $ActiveState in inactive | failed)
	classify
	find_parts
	classify_parts ;;
esac
report
"""
)
"""Changes nothing. If the unit is not active, `Running` and `Left` name what runs all the same."""

MONITOR: Final = (
    _COMMON
    + r"""
if [ -e "$order" ] || [ ! -w /run/systemd/system ]; then
	properties=LoadState,ActiveState,SubState,MainPID,Job,Result,ExecMainCode,ExecMainStatus,InvocationID
	show "$unit"
else
	show "$unit"
	if [ "$ActiveState" = active ]; then write_order && tell systemctl daemon-reload; fi
fi
# A package or a person may be restarting the unit. A short wait usually shows the new main process.
while [ -n "${Job#0}" ]; do
	case $ActiveState in deactivating | inactive | failed) ;; *) break ;; esac
	systemctl list-jobs --no-legend --full | grep -q "^ *$Job .* stop " && break
	may_repeat || { shown=$shown${nl}Restarting=yes && break; }
	show "$unit"
done
printf '%s\n' "$shown"
case $ActiveState:$SubState in failed:* | deactivating:* | *:auto-restart*) print_exit_status || : ;; esac
"""
)
"""For a unit that the cluster runs. One that was found running, and so never started, gets the order at shutdown here.

It keeps its `Restart=`: the resource may be unmanaged, and then nobody else would restart it.
"""

JOURNAL: Final = r"""
unit=$(timeout --foreground 2 systemctl show --value -p Id -- "$1") || unit=$1 # The journal does not know aliases.
timeout --foreground 2 journalctl --sync
journalctl --quiet --all --reverse --lines=200 --output=json --output-fields="$4" --since="$2" --until="$3" \
	"_SYSTEMD_UNIT=$unit" + "UNIT=$unit" _UID=0 | cut -b -50000 | tac
"""
"""Gets a unit, two times and names of fields. Prints what the unit wrote in that period, and systemd about it.

Without `--all`, a message of more than 4 kB is left out. An entry is cut so that it fits into the output that is kept.
"""
