"""Every form in which installed agents call Pacemaker's commands, a command line for each, and what has to come back.

The command lines run on `node1` of a cluster of three nodes (tests/e2e/agents/test_agent_calls.py): `db` is promoted
there and unpromoted on the others, `vip` is a primitive, and the attribute `seen` of node1 is `yes`, until a reboot and
for ever.
"""

from __future__ import annotations

import msgspec


class Call(msgspec.Struct, frozen=True):
    """A command line, and the answer in the form that the agent parses."""

    words: str
    out: str = ""
    """A regular expression for the whole output."""
    code: int = 0
    of: str = ""
    """The resource of the agent, if the call depends on it."""


ATTRIBUTE = r'name="seen" host="node1" value="yes"\n'
SCOPED = r"scope=status  name=seen value=yes\n"
XML = r"(?s)<\?xml|<crm_mon .*<node name=\"node1\" .*online=\"true\".*<resource id=\"db\" .*role=\"Promoted\".*"

FORMS = {
    # attrd_updater
    "attrd_updater --name --node --query -p": Call("attrd_updater -p --name seen --node node1 --query", ATTRIBUTE),
    "attrd_updater --name --node --update -p": Call("attrd_updater -p --name a1 --node node2 --update 1"),
    "attrd_updater --query -N -n": Call("attrd_updater --query -n seen -N node1", ATTRIBUTE),
    "attrd_updater -B -S status -n": Call("attrd_updater -S status -n cpu_load -B 0.5"),
    "attrd_updater -B -d -n": Call("attrd_updater -n ifspeed -B 1000 -d 5"),
    "attrd_updater -D -N -n": Call("attrd_updater -n none -N node2 -D"),
    "attrd_updater -D -S state -n": Call("attrd_updater -D -S state -n machines"),
    "attrd_updater -D -d -n": Call("attrd_updater -D -n #health-smart -d 5s"),
    "attrd_updater -D -n": Call("attrd_updater -D -n ethmonitor-eth0"),
    "attrd_updater -N -Q -n -p": Call("attrd_updater -p -N node1 -n seen -Q", ATTRIBUTE),
    "attrd_updater -Q -n": Call("attrd_updater -n seen -Q", ATTRIBUTE),
    "attrd_updater -Q -n -p": Call("attrd_updater -p -n never-set -Q", code=105),
    "attrd_updater -S status -n -v": Call("attrd_updater -S status -n machines -v 4"),
    "attrd_updater -U -d -n": Call("attrd_updater -n #health-cpu -U green -d 30s"),
    "attrd_updater -U -n": Call("attrd_updater -n opa -U 1"),
    "attrd_updater -U -n -p": Call("attrd_updater -p -n db-gtid -U 0-1-2"),
    "attrd_updater -d -n -v": Call("attrd_updater -n ifspeed -v 1000 -d 5"),
    "attrd_updater -n -v": Call("attrd_updater -n ethmonitor-eth0 -v 1"),
    "attrd_updater --delete -n": Call("attrd_updater -n drbd-r0 --delete"),
    "attrd_updater --delay --update-both -n": Call("attrd_updater -n drbd-r0 --update-both up --delay 0"),
    "attrd_updater --delay --update-delay -n": Call("attrd_updater -n drbd-r0 --update-delay --delay 5"),
    "attrd_updater --update-both -n": Call("attrd_updater -n drbd-r0 --update-both up"),
    # cibadmin
    "cibadmin --xpath -Q": Call(
        "cibadmin -Q --xpath //node_state[@crmd='online']//nvpair[@name='seen']",
        r'<nvpair .*name="seen" value="yes"/>\n',
    ),
    "cibadmin -Q": Call("cibadmin -Q", r"(?s)<cib .*<configuration>.*<status>.*</cib>\n"),
    # crm_attribute
    "crm_attribute --default --name --query --quiet": Call(
        "crm_attribute --name none --query --quiet --default  --type crm_config", r"\n"
    ),
    "crm_attribute --default --name --query --quiet --type crm_config": Call(
        "crm_attribute --type=crm_config --name=stonith-enabled --query --quiet --default=true", r"false\n"
    ),
    "crm_attribute --delete --lifetime reboot --name --node": Call(
        "crm_attribute --lifetime=reboot --name=none --node=node1 --delete"
    ),
    "crm_attribute --delete --name": Call("crm_attribute --name none --delete --type crm_config"),
    "crm_attribute --delete --name -N -l reboot": Call(
        "crm_attribute -N node1 -l reboot --name rabbit-master --delete"
    ),
    "crm_attribute --lifetime forever --name --node --update": Call(
        "crm_attribute --node node1 --lifetime forever --name #health-azure --update 0"
    ),
    "crm_attribute --lifetime forever -N -n -t nodes -v": Call(
        "crm_attribute -t nodes -N node1 -n standby -v off --lifetime forever"
    ),
    "crm_attribute --lifetime reboot --name --node --query --quiet": Call(
        "crm_attribute --lifetime=reboot --name=seen --node=node1 --query --quiet", r"yes\n"
    ),
    "crm_attribute --lifetime reboot --name --node --update": Call(
        "crm_attribute --lifetime=reboot --name=pending --node=node1 --update=1"
    ),
    "crm_attribute --lifetime reboot --name --query --quiet": Call(
        "crm_attribute --lifetime reboot --query --name seen --quiet", r"yes\n"
    ),
    "crm_attribute --name --node --query -l forever -q": Call(
        "crm_attribute --node node1 -l forever --name seen --query -q", r"yes\n"
    ),
    "crm_attribute --name --query --type crm_config": Call(
        "crm_attribute --type=crm_config --name=stonith-enabled --query",
        r"scope=crm_config  name=stonith-enabled value=false\n",
    ),
    "crm_attribute --name --query --type crm_config -q -s": Call(
        "crm_attribute --type crm_config --name stonith-enabled -s cib-bootstrap-options --query -q", r"false\n"
    ),
    "crm_attribute --name --query -N -l forever -q": Call(
        "crm_attribute -N node1 -l forever --query --name seen -q", r"yes\n"
    ),
    "crm_attribute --name --query -N -l reboot": Call("crm_attribute -N node1 -l reboot --name seen --query", SCOPED),
    "crm_attribute --name --query -N -l reboot -q": Call(
        "crm_attribute -N node1 -l reboot --name seen --query -q", r"yes\n"
    ),
    "crm_attribute --name --quiet -N -l reboot": Call("crm_attribute -N node1 -l reboot --name seen --quiet", r"yes\n"),
    "crm_attribute --name --type crm_config -q -s -v": Call(
        "crm_attribute --type crm_config --name r_REPL_INFO -s redis_replication -v node1 -q"
    ),
    "crm_attribute --name --type crm_config -s -v": Call(
        "crm_attribute --type crm_config --name m_REPL_INFO -s mysql_replication -v node1|log|4"
    ),
    "crm_attribute --name --update": Call("crm_attribute --name hostName_a --update node1 --type crm_config"),
    "crm_attribute --name --update -N -l reboot": Call(
        "crm_attribute -N node1 -l reboot --name rabbit-start-time --update 5"
    ),
    "crm_attribute --name -D -N -l reboot": Call("crm_attribute -N node1 -l reboot --name galera-bootstrap -D"),
    "crm_attribute --name -N -l forever -v": Call("crm_attribute -N node1 -l forever --name rmq-last -v rabbit@node1"),
    "crm_attribute --name -N -l reboot -v": Call("crm_attribute -N node2 -l reboot --name galera-bootstrap -v true"),
    "crm_attribute --node --quiet -n -t nodes -z": Call(
        "crm_attribute --quiet -t nodes --node node1 -z -n cpu", code=105
    ),
    "crm_attribute --node --type nodes -G -n -q": Call(
        "crm_attribute --type nodes --node node1 -n seen -G -q", r"yes\n"
    ),
    "crm_attribute --node -l forever -n -v": Call("crm_attribute -l forever --node=node1 -n db2hadr -v 1"),
    "crm_attribute --node -n -t nodes -v -z": Call("crm_attribute -t nodes --node node1 -z -n host_memory -v 512"),
    "crm_attribute --promotion -D": Call("crm_attribute --promotion=other -D"),
    "crm_attribute --promotion -v": Call("crm_attribute --promotion=other -v 1"),
    "crm_attribute --quiet -G -l forever -n": Call("crm_attribute -l forever -n seen -G --quiet", r"yes\n"),
    "crm_attribute -D -N -l reboot -n": Call("crm_attribute -l reboot -N node1 -n pgsql-xlog-loc -D"),
    "crm_attribute -G -N -l forever -n -q": Call("crm_attribute -N node1 -l forever -n seen -q -G", r"yes\n"),
    "crm_attribute -G -N -l reboot -n -q": Call("crm_attribute -l reboot -N node1 -n seen -G -q", r"yes\n"),
    "crm_attribute -N -l forever -n -v": Call("crm_attribute -l forever -N node1 -n pgsql-data-status -v LATEST"),
    "crm_attribute -N -l reboot -n -v": Call("crm_attribute -l reboot -N node1 -n pgsql-status -v PRI"),
    "crm_attribute -l reboot -n -v": Call("crm_attribute -n runs_ers_HA1 -v 1 -l reboot"),
    "crm_attribute -p": Call("crm_attribute -p db -G -q", r"\d+\n"),
    # crm_master
    "crm_master": Call("crm_master -r nobody -l reboot -G -q", code=105),
    "crm_master -D -l reboot": Call("crm_master -r other -l reboot -D"),
    "crm_master -G -l reboot -q": Call("crm_master -r db -q -l reboot -G", r"\d+\n"),
    "crm_master -N -l reboot": Call("crm_master -r db -N node2 -l reboot -G -q", r"\d+\n"),
    "crm_master -N -l reboot -v": Call("crm_master -r other -N node1 -l reboot -v 1"),
    "crm_master -Q -l reboot -v": Call("crm_master -r other -Q -l reboot -v 100"),
    "crm_master -l reboot": Call("crm_master -r other -l reboot -D"),
    "crm_master -l reboot -v": Call("crm_master -r other -v INFINITY -l reboot"),
    "crm_master_reboot --quiet -G": Call("crm_master -r db -N node1 -l reboot -G --quiet", r"\d+\n"),
    "crm_master_reboot -D": Call("crm_master -r other -N node1 -l reboot -D"),
    "crm_master_reboot -v": Call("crm_master -r other -N node1 -l reboot -v 10"),
    # crm_mon
    "crm_mon": Call("crm_mon -1 --as-xml", XML),
    "crm_mon --output-as html --output-to -d -i -p": Call(
        "crm_mon -p {folder}/pid -d -i 15 --output-as=html --output-to={folder}/status.html"
    ),
    "crm_mon -d -h -i -p": Call("crm_mon -p {folder}/pid2 -d -i 15 -h {folder}/status2.html"),
    "crm_mon_no_validation": Call("crm_mon -1X", XML),
    "crm_mon_no_validation --as-xml -r": Call("crm_mon -r --as-xml", XML),
    # crm_node
    "crm_node --list": Call("crm_node --list", r"(\d+ node\d member\n){3}"),
    "crm_node -i": Call("crm_node -i", r"\d+\n"),
    "crm_node -l": Call("crm_node -l", r"(\d+ node\d member\n){3}"),
    "crm_node -l -p": Call("crm_node -l -p", r"node1 node2 node3 ?\n"),
    "crm_node -n": Call("crm_node -n", r"node1\n"),
    "crm_node -p": Call("crm_node -p", r"node1 node2 node3 ?\n"),
    "crm_node -q": Call("crm_node -q", r"1\n"),
    # crm_resource
    "crm_resource --delete-parameter --resource --utilization": Call(
        "crm_resource --resource=vip --utilization --delete-parameter=cpu"
    ),
    "crm_resource --fail --resource": Call("crm_resource --fail --resource vip", of="vip"),
    "crm_resource --locate --resource": Call(
        "crm_resource --resource db --locate", r"(?s).*is running on: node1 Promoted\n.*"
    ),
    "crm_resource --list-operations -N": Call(
        "crm_resource --list-operations -N node1", r"(?s)(\S+\t\(ocf:\S+\):\t [^\n]* \(node=node1, [^\n]*: complete\n)+"
    ),
    "crm_resource --meta -p -r -v": Call("crm_resource -r vip --meta -p target_role -v started"),
    "crm_resource -B -N -Q -r": Call("crm_resource -B -r vip -N node3 -Q"),
    "crm_resource -Q -g -r -z": Call("crm_resource -Q -r vip -z -g cpu", code=105),
    "crm_resource -W -r": Call("crm_resource -W -r db", r"(?s).*resource db is running on: node1 Promoted\n.*"),
    "crm_resource -p -r -v -z": Call("crm_resource -r vip -z -p hv_memory -v 512"),
    # others
    "crm_simulate -Ls": Call("crm_simulate -Ls", r"(?s).*\nTransition Summary:\n.*"),
    "ha_logger -D -t": Call("ha_logger -t Dummy(vip)[7] -D ha-debug hello"),
    "ha_logger -t": Call("ha_logger -t Dummy(vip)[7] hello"),
    "ocf_promotion_score -D": Call("crm_attribute -p other -D"),
    "ocf_promotion_score -D -N": Call("crm_attribute -p other -N node2 -D"),
    "ocf_promotion_score -G -N": Call("crm_attribute -p db -G -N node1", r"scope=status  name=master-db value=\d+\n"),
    "ocf_promotion_score -N -v": Call("crm_attribute -p other -N node2 -v 100"),
    "ocf_promotion_score -v": Call("crm_attribute -p other -v 5"),
    "pacemakerd -$": Call("pacemakerd -$", r"Pacemaker 2\.\d+\.\d+.*\n"),
    "stonith_admin --output-as xml -H": Call("stonith_admin -H * --output-as xml", r"(?s)<pacemaker-result .*"),
    "stonith_admin --reboot --tag": Call("stonith_admin --reboot=nobody --tag controld", code=1),
}
OF_OTHER_PACKAGES = (
    # SAPHanaSR-angi
    Call("crm_attribute   -G -q -p db", r"\d+\n"),
    Call("crm_attribute   -v 150 -p other"),
    Call("crm_attribute -N node1 -Gq -p db", r"\d+\n"),
    Call("crm_attribute -N  -G -n none -l reboot -q -d ", r"\n"),
    Call("crm_attribute -G -n none -t crm_config -q -d ", r"\n"),
    Call("crm_attribute -v SOK -n site_north -t crm_config -s SAPHanaSR"),
    Call("crm_attribute -n seen -G -t reboot -q", r"yes\n"),
    Call("crm_attribute -n none -G -t reboot -q", code=105),
    Call("crm_attribute -N node1 -n none -G -l forever -q -d off", r"off\n"),
    Call("crm_attribute -N node1 -G -n none -l reboot -q -d ", r"\n"),
    Call("crm_mon -1  --include none,nodes --node node2", r"Node List:\n  \* Online: \[ node2 \]\n"),
    Call("crm_mon -1r --exclude=summary", r"(?s)Node List:\n.*"),
    Call("crm_mon -1r --include=failcounts,fencing-pending", r"(?s)Cluster Summary:\n.*Node List:\n.*"),
    Call("attrd_updater -R"),
    Call("cibadmin -Ql", r"(?s)<cib .*</cib>\n"),
    # PAF, the agent for PostgreSQL
    Call("attrd_updater --private --lifetime reboot --name lsn_location-db --update 1#2"),
    Call("attrd_updater --private --lifetime reboot --name seen --query --node node1", ATTRIBUTE),
    Call("attrd_updater --private --lifetime reboot --name cancel_switchover-db --delete"),
    Call("crm_master --lifetime forever --node node2 --quiet --update 1001 -r pgsqld"),
    Call("crm_master --lifetime forever --quiet --get-value --node node2 -r never-set", code=105),
    Call("crm_node --partition", r"node1 node2 node3 ?\n"),
    # DRBD
    Call("crmadmin -t 100ms --version", r"Pacemaker .*\n"),
    Call("crmadmin -t 3600ms -S node2", r"Controller on node2 in state S_\w+: ok\n"),
    Call("crm_node --quorum -VVV", r"1\n"),
    Call("cibadmin -Q -t 1", r"(?s)<cib .*have-quorum=\"1\".*"),
    Call("crm_attribute -Q -t nodes -N node1 -n seen", r"yes\n"),
    # PAF
    Call("attrd_updater --private --lifetime reboot --name seen --query --node node1", ATTRIBUTE),
    Call("crm_master --lifetime forever --quiet --get-value -r other", code=105),
)
"""The forms of agents and handlers that Debian's packages do not bring. A double blank stands for an empty word."""
