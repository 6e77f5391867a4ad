/* A model of the rule "A watchdog counts only on a stored promise" of hashelld-safety(7).
 *
 * Three nodes run one resource. Any step whose guard holds may come next, so daemons crash, exit and start, power
 * fails and DCs change at any moment and any number of times. Links have no state. Each direction is a step of its
 * own, which may happen or not: that covers every cut, also in one direction. Only the length of the log is bounded.
 *
 * The nodes are alike, so if the rule fails, it fails first for some node. That node is called WATCHED here, and only
 * it follows the rule. The other two count as off only when they are, and the DC is never wrong about what they run.
 *
 * With DEVICE, the watched node has a fencing device, and the watchdog is the level after it. A call may succeed, fail
 * or never end, and it outlasts the office of its DC. A device that acts without an answer is a loss of power.
 *
 * The model assumes:
 *
 * - Consensus works. There is one acknowledged log, and one DC, which needs a second daemon. A new DC acknowledges or
 *   drops what its predecessor has ordered.
 * - The timers work. The DC's wait for a lost node ends after that node's deadline has come.
 * - A node never applies less of the log than it once has, also after a restart.
 * - A confirmation that the target expects a migration answers the DC's newest request, not an earlier one.
 * - A migration has ended when the source's next daemon starts or its stop is done.
 * - A reset of the target ends a migration that is ordered, also one that has not begun to send (ASSUMED_RESET).
 *
 * Environment variables set the switches, so that one compiled verifier serves all searches.
 */

#define WATCHED 0
#define NOBODY 3
#define NO_ENTRY (-1)

/* Entry 0 is the first configuration. Each commit switches maintenance on or off: other commits change nothing here. */
#define binds(entry) ((entry) % 2 == 0)
#define all_bind(first, last) (binds(first) && (last) <= (first))

mtype:state = { DOWN, UP, JOINED }
mtype:watchdog = { DISARMED, LEFT_ARMED, ARMED }
mtype:knowledge = { UNPROBED, STOPPED, ACTIVE }
mtype:phase = { NONE, ORDERED, SENDING, ENDED }

/* The switches: bounds, what is taken out, and the takeover that is looked for. searches.py explains them. */
short commits;
bit no_migration, has_device;
bit without_promised, without_armed, without_stored_tail, without_unbroken, without_barrier;
bit without_silence, without_own_entries, without_same_dc, without_still_lost;
bit without_armed_before_start, without_armed_before_migration, without_told_first, without_restart_expects;
bit without_reset_if_expecting, without_exit_only_cleared, without_departure_only_cleared;
bit without_cleared_accounted, without_cleared_finished, without_cleared_probed;
bit without_same_office, without_whole_wait, without_last_level;
bit without_disk, without_exception, without_assumed_reset;
bit goal_cold_start, goal_target_dies, goal_late_maintenance, goal_device_dies;

/* All nodes. A node whose daemon is down may have no power, or may be running. */
mtype:state daemon[3] = DOWN;
bit runs[3];
bit is_off[3];                  /* What the log says. */
short promise[3] = NO_ENTRY;    /* The version for which this peer holds a promise of the watched node. */

/* The log. */
short ordered, acknowledged;

/* The watched node. */
mtype:watchdog dog = DISARMED;
mtype:knowledge knows = UNPROBED;
bit expects;                    /* It expects a migration. */
short stored, applied;
short said = NO_ENTRY;          /* Its newest promise, which may still be on its way. */

/* The migration. It is not NONE for as long as the source's daemon has a record of it. */
mtype:phase migration = NONE;
byte source = NOBODY, target = NOBODY;

/* What the DC knows of the watched node. */
byte dc = NOBODY;
bit has_barrier;                /* It has acknowledged an entry of its own, and so knows all earlier ones. */
bit is_lost;
bit is_probed;                  /* It was probed after the last gap in the DC's knowledge. */
bit has_confirmed;              /* Its present daemon has confirmed that it expects a migration. */
short unsent = NO_ENTRY;        /* The DC has acknowledged the entries after this one while the node was lost. */
bit is_checked;                 /* The DC has found, at some time since the loss, that the promise holds. */
bit is_overdue;                 /* The node's deadline has come since the loss, so the DC's wait may end. */
bit is_called;                  /* The device is called, and has not answered yet. */
bit is_wanted;                  /* This DC wants that call's result, and has not heard the node since. */

/* How far the story of the goal has come: 1 after the power cut, 2 after what follows, 3 when the node is off. */
byte chapter;

#define has_goal (goal_cold_start || goal_target_dies || goal_late_maintenance || goal_device_dies)
#define is_up(node) (daemon[node] != DOWN)
#define has_peer(node) (is_up((node + 1) % 3) || is_up((node + 2) % 3))
#define has_dc (dc != NOBODY && has_peer(dc))
#define is_acting (has_dc && has_barrier)
#define is_sent_to (has_dc && is_up(WATCHED) && (!is_lost || without_silence))
#define is_accounted(node) (daemon[node] == JOINED || is_off[node])
#define all_accounted (is_accounted(0) && is_accounted(1) && is_accounted(2))
#define is_moving (migration == ORDERED || migration == SENDING)
#define is_sending(node) (is_moving && source == node)
#define is_reported (migration != NONE && daemon[source] == JOINED)
#define seen_stopped(node) (is_off[node] || (node == WATCHED -> is_probed && knows == STOPPED : !runs[node]))
#define newest(one, other) (one > other -> one : other)

/* The rule, as the DC checks it. Before its barrier, a DC may know of no entry after the promised one. */
#define last_counted (unsent != NO_ENTRY && !without_exception -> unsent : acknowledged)
#define is_unbroken (without_unbroken || all_bind(promise[dc], (has_barrier -> last_counted : promise[dc])))
#define may_count (promise[dc] == NO_ENTRY -> without_promised : is_unbroken)
#define may_wait (is_lost && !is_off[WATCHED] && !is_checked && may_count)

inline read_switches() {
    c_code {
        now.commits = getenv("COMMITS") ? atoi(getenv("COMMITS")) : 0;
        now.no_migration = !!getenv("NO_MIGRATION");
        now.has_device = !!getenv("DEVICE");
        now.without_promised = !!getenv("WITHOUT_PROMISED");
        now.without_armed = !!getenv("WITHOUT_ARMED");
        now.without_stored_tail = !!getenv("WITHOUT_STORED_TAIL");
        now.without_unbroken = !!getenv("WITHOUT_UNBROKEN");
        now.without_barrier = !!getenv("WITHOUT_BARRIER");
        now.without_silence = !!getenv("WITHOUT_SILENCE");
        now.without_own_entries = !!getenv("WITHOUT_OWN_ENTRIES");
        now.without_same_dc = !!getenv("WITHOUT_SAME_DC");
        now.without_still_lost = !!getenv("WITHOUT_STILL_LOST");
        now.without_armed_before_start = !!getenv("WITHOUT_ARMED_BEFORE_START");
        now.without_armed_before_migration = !!getenv("WITHOUT_ARMED_BEFORE_MIGRATION");
        now.without_told_first = !!getenv("WITHOUT_TOLD_FIRST");
        now.without_restart_expects = !!getenv("WITHOUT_RESTART_EXPECTS");
        now.without_reset_if_expecting = !!getenv("WITHOUT_RESET_IF_EXPECTING");
        now.without_exit_only_cleared = !!getenv("WITHOUT_EXIT_ONLY_CLEARED");
        now.without_departure_only_cleared = !!getenv("WITHOUT_DEPARTURE_ONLY_CLEARED");
        now.without_cleared_accounted = !!getenv("WITHOUT_CLEARED_ACCOUNTED");
        now.without_cleared_finished = !!getenv("WITHOUT_CLEARED_FINISHED");
        now.without_cleared_probed = !!getenv("WITHOUT_CLEARED_PROBED");
        now.without_same_office = !!getenv("WITHOUT_SAME_OFFICE");
        now.without_whole_wait = !!getenv("WITHOUT_WHOLE_WAIT");
        now.without_last_level = !!getenv("WITHOUT_LAST_LEVEL");
        now.without_disk = !!getenv("WITHOUT_DISK");
        now.without_exception = !!getenv("WITHOUT_EXCEPTION");
        now.without_assumed_reset = !!getenv("WITHOUT_ASSUMED_RESET");
        now.goal_device_dies = !!getenv("GOAL_DEVICE_DIES");
        now.goal_cold_start = !!getenv("GOAL_COLD_START");
        now.goal_target_dies = !!getenv("GOAL_TARGET_DIES");
        now.goal_late_maintenance = !!getenv("GOAL_LATE_MAINTENANCE");
    }
}

#define when(condition, action) if :: condition -> action :: else fi

/* The invariant. A migration moves the copy in one step, so source and target count as one. */
inline check() {
    assert(runs[0] + runs[1] + runs[2] <= 1);
    assert(!(is_off[WATCHED] && runs[WATCHED]))
}

inline forget_migration() {
    migration = NONE; source = NOBODY; target = NOBODY
}

inline end_migration() {
    migration = ENDED;
    when(!is_up(source), forget_migration())
}

inline unjoin(node) {
    when(daemon[node] == JOINED, daemon[node] = UP);
    when(node == WATCHED, is_probed = false; has_confirmed = false)
}

inline end_wait() {
    is_checked = false; is_overdue = false
}

inline end_office() {
    dc = NOBODY; has_barrier = false; is_lost = false; end_wait();
    when(!without_same_office, is_wanted = false);
    when(!without_same_dc, unsent = NO_ENTRY);
    unjoin(0); unjoin(1); unjoin(2)
}

/* The watched node's watchdog stays as it is. What the daemon has ordered goes on without it. */
inline end_daemon(node) {
    when(dc == node, end_office());
    unjoin(node);
    daemon[node] = DOWN;
    when(source == node && migration == ENDED, forget_migration());
    when(node == WATCHED, knows = UNPROBED; expects = false; when(dog == ARMED, dog = LEFT_ARMED));
    when(without_disk, promise[node] = NO_ENTRY);
    when(!is_up(1) && !is_up(2), said = NO_ENTRY; when(goal_cold_start && chapter == 1, chapter = 2))
}

inline reset(node) {
    end_daemon(node);
    runs[node] = false;
    when(node == WATCHED, dog = DISARMED);
    when(source == node, forget_migration());
    when(target == node && is_moving && !(node == WATCHED && migration == ORDERED && without_assumed_reset),
        end_migration())
}

inline probe() {
    knows = (runs[WATCHED] -> ACTIVE : STOPPED)
}

inline stop(node) {
    runs[node] = false;
    when(node == WATCHED, knows = STOPPED)
}

/* A daemon disarms only a watchdog that it has armed. */
inline exit() {
    when(dog == ARMED, dog = DISARMED);
    end_daemon(WATCHED)
}

#define may_migrate(from, to) (is_acting && !no_migration && all_accounted && migration == NONE \
    && daemon[from] == JOINED && runs[from] && daemon[to] == JOINED && seen_stopped(to) \
    && (from != WATCHED || knows == ACTIVE) && (to != WATCHED || has_confirmed || without_told_first))

inline migrate(from, to) {
    printf("The DC orders a migration from node %d to node %d.\n", from, to);
    migration = ORDERED; source = from; target = to;
    when(to == WATCHED, has_confirmed = false)
}

/* The steps that each of the three nodes can take. */
inline node_steps(node) {
    if
    :: d_step { !is_up(node) && !is_sending(node) ->
        printf("The daemon of node %d starts.\n", node);
        daemon[node] = UP;
        when(node == WATCHED, expects = !without_restart_expects; chapter = 0)
    }
    :: d_step { is_up(node) ->
        printf("The daemon of node %d crashes.\n", node);
        end_daemon(node)
    }
    :: d_step {
        printf("Node %d loses its power.\n", node);
        when(node == WATCHED && has_goal && chapter == 0 && !is_off[node],
            chapter = (goal_target_dies -> 2 * (migration == SENDING && target == node) : runs[node]));
        reset(node)
    }
    :: d_step { dc == NOBODY && is_up(node) && has_peer(node) && (node != WATCHED || stored >= acknowledged) ->
        printf("Node %d becomes DC.\n", node);
        dc = node;
        when(node == WATCHED, stored = ordered)
    }
    :: d_step { is_acting && daemon[node] == UP && (node == dc || daemon[dc] == JOINED) &&
            (node != WATCHED || !is_lost) ->
        printf("Node %d joins.\n", node);
        daemon[node] = JOINED; is_off[node] = false; is_probed = false;
        when(dc != WATCHED, promise[dc] = newest(promise[dc], promise[node]))
    }
    :: d_step { daemon[node] == JOINED && node != dc ->
        printf("The join of node %d ends.\n", node);
        unjoin(node)
    }
    :: d_step { is_acting && all_accounted && migration == NONE && daemon[node] == JOINED &&
            seen_stopped(0) && seen_stopped(1) && seen_stopped(2) &&
            (node != WATCHED || dog == ARMED || without_armed_before_start) ->
        printf("The resource starts on node %d.\n", node);
        runs[node] = true;
        when(node == WATCHED, knows = ACTIVE);
        check();
        assert(chapter != 3)  /* A search for a takeover ends here. */
    }
    :: d_step { has_dc && daemon[node] == JOINED && runs[node] && !is_sending(node) &&
            (node != WATCHED || knows == ACTIVE) ->
        printf("The resource stops on node %d.\n", node);
        stop(node)
    }
    :: d_step { may_migrate(node, (node + 1) % 3) -> migrate(node, (node + 1) % 3) }
    :: d_step { may_migrate(node, (node + 2) % 3) -> migrate(node, (node + 2) % 3) }
    fi
}

/* The steps of the two peers of the watched node. */
inline peer_steps(node) {
    if
    :: d_step { is_up(node) && said > promise[node] && said <= acknowledged ->
        printf("Node %d stores the promise for version %d.\n", node, said);
        promise[node] = said
    }
    :: d_step { has_dc && dc != node && !is_accounted(node) ->
        printf("Node %d is reset, and counts as off.\n", node);
        reset(node);
        is_off[node] = true; is_probed = false
    }
    fi
}

#define may_exit (is_up(WATCHED) && !is_sending(WATCHED) && knows != UNPROBED)

inline watched_steps() {
    if
    :: d_step { has_dc && is_up(WATCHED) && !is_lost && dog != ARMED ->
        printf("Node 0 learns that the DC hears it, and arms its watchdog.\n");
        dog = ARMED
    }
    :: d_step { is_sent_to && stored < ordered ->
        stored++;
        printf("Node 0 stores entry %d.\n", stored)
    }
    :: d_step { is_sent_to && applied < stored && applied < acknowledged ->
        applied++;
        printf("Node 0 applies entry %d.\n", applied)
    }
    :: d_step { is_up(WATCHED) && (is_up(1) || is_up(2)) && stored > said && (dog == ARMED || without_armed) &&
            (without_stored_tail -> binds(applied) : all_bind(applied, stored)) ->
        printf("Node 0 promises for version %d.\n", stored);
        said = stored
    }
    :: d_step { is_up(WATCHED) && knows == UNPROBED ->
        printf("Node 0 probes the resource.\n");
        probe()
    }
    :: d_step { dc != WATCHED ->
        printf("The deadline of node 0 comes.\n");
        is_overdue = is_lost && !is_off[WATCHED];
        unjoin(WATCHED);
        if
        :: dog == LEFT_ARMED -> reset(WATCHED)
        :: dog == ARMED && binds(applied) ->
            if
            :: (expects && !without_reset_if_expecting) || knows == UNPROBED || is_sending(WATCHED) -> reset(WATCHED)
            :: else -> when(knows == ACTIVE, stop(WATCHED))
            fi
        :: else
        fi
    }
    :: d_step { is_up(WATCHED) && !is_sending(WATCHED) && !binds(applied) ->
        printf("The daemon of node 0 exits, and leaves everything running.\n");
        exit()
    }
    :: d_step { may_exit && (!expects || dog != ARMED || without_exit_only_cleared) ->
        printf("The daemon of node 0 stops everything, and exits without a DC.\n");
        when(knows == ACTIVE, stop(WATCHED));
        exit()
    }
    :: d_step { may_exit && has_dc && daemon[WATCHED] == JOINED && knows == STOPPED &&
            (!expects || without_departure_only_cleared) ->
        printf("Node 0 leaves, and counts as off.\n");
        exit();
        is_off[WATCHED] = true;
        check()
    }
    fi
}

inline migration_steps() {
    if
    :: d_step { migration == ORDERED ->
        printf("The source begins to send.\n");
        migration = SENDING
    }
    :: d_step { migration == SENDING ->
        printf("The resource arrives on node %d.\n", target);
        runs[source] = false; runs[target] = true;
        end_migration();
        check()
    }
    :: d_step { is_moving ->
        printf("The migration fails.\n");
        end_migration()
    }
    :: d_step { has_dc && migration == ENDED && is_reported && is_accounted(target) ->
        printf("The DC finishes the migration or gives it up: it looks at both nodes.\n");
        when((source == WATCHED || target == WATCHED) && daemon[WATCHED] == JOINED, probe());
        forget_migration()
    }
    fi
}

inline dc_steps() {
    if
    :: d_step { dc != NOBODY ->
        printf("The DC loses its role.\n");
        end_office()
    }
    :: d_step { dc == NOBODY && ordered > acknowledged ->
        printf("Entry %d is dropped.\n", ordered);
        ordered--;
        when(stored > ordered, stored = ordered);
        when(said > ordered, said = NO_ENTRY)
    }
    :: d_step { has_dc && !has_barrier ->
        printf("The DC acknowledges its first entry, and all before it.\n");
        has_barrier = true; acknowledged = ordered;
        when(is_lost && unsent == NO_ENTRY, unsent = (without_own_entries -> 0 : acknowledged))
    }
    :: d_step { is_acting && ordered < commits ->
        ordered++;
        printf("The DC orders entry %d: maintenance is %d.\n", ordered, !binds(ordered));
        when(dc == WATCHED, stored = ordered)
    }
    :: d_step { is_acting && acknowledged < ordered ->
        acknowledged++;
        printf("Entry %d is acknowledged.\n", acknowledged);
        when(goal_late_maintenance && chapter == 1 && !binds(acknowledged) && !is_checked, chapter = 2)
    }
    :: d_step { has_dc && dc != WATCHED && !is_lost ->
        printf("The DC loses node 0.\n");
        unjoin(WATCHED);
        is_lost = true;
        when(has_barrier && unsent == NO_ENTRY, unsent = acknowledged)
    }
    :: d_step { is_lost && is_up(WATCHED) ->
        printf("The DC hears node 0 again.\n");
        is_lost = false; is_wanted = false; end_wait();
        when(!without_still_lost, unsent = NO_ENTRY)
    }
    :: d_step { has_dc && (has_barrier || without_barrier) && !has_device && may_wait ->
        printf("The DC finds that the promise of node 0 holds.\n");
        is_checked = true
    }
    :: d_step { is_acting && is_checked && is_overdue ->
        printf("Node 0 counts as off by its watchdog.\n");
        end_wait(); is_off[WATCHED] = true; is_wanted = false;
        chapter = (chapter == 2 -> 3 : 0);
        check()
    }
    :: d_step { has_dc && daemon[WATCHED] == JOINED && !is_probed ->
        printf("The DC probes node 0.\n");
        probe();
        is_probed = true
    }
    :: d_step { has_dc && !no_migration && daemon[WATCHED] == JOINED && !has_confirmed && migration == NONE &&
            (dog == ARMED || without_armed_before_migration) ->
        printf("Node 0 confirms that it expects a migration.\n");
        expects = true; has_confirmed = true
    }
    :: d_step { is_acting && daemon[WATCHED] == JOINED && expects && (all_accounted || without_cleared_accounted) &&
            (!(is_reported && target == WATCHED) || without_cleared_finished) &&
            (is_probed || without_cleared_probed) ->
        printf("The DC tells node 0 that no migration is coming.\n");
        expects = false; has_confirmed = false
    }
    fi
}

inline device_steps() {
    if
    :: d_step { has_device && is_acting && is_lost && !is_off[WATCHED] && !is_wanted ->
        printf("The DC calls the device of node 0, or joins the call under way.\n");
        is_called = true; is_wanted = true
    }
    :: d_step { is_called && is_wanted && is_acting && !goal_device_dies ->
        printf("The device switches node 0 off.\n");
        reset(WATCHED);
        is_called = false; is_wanted = false; end_wait(); is_off[WATCHED] = true
    }
    :: d_step { is_called ->
        printf("The device fails.\n");
        when(is_wanted && has_dc && may_wait && !without_last_level, is_checked = true; is_overdue = without_whole_wait);
        when(goal_device_dies && chapter == 1, chapter = 2);
        is_called = false; is_wanted = false
    }
    fi
}

init {
    atomic { read_switches() }
    do
    :: node_steps(0)
    :: node_steps(1)
    :: node_steps(2)
    :: peer_steps(1)
    :: peer_steps(2)
    :: watched_steps()
    :: migration_steps()
    :: dc_steps()
    :: device_steps()
    od
}
