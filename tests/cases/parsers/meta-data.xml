<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Web" version="1.2">
<version>1.1</version>
<longdesc lang="en">Serves pages.</longdesc>
<shortdesc lang="en">A web server</shortdesc>
<parameters>
<parameter name="port" unique="1" required="1" obsoletes="listen">
<longdesc lang="en">Where it listens.</longdesc><shortdesc lang="en">TCP port</shortdesc>
<content type="integer" default="80"/>
</parameter>
<parameter name="listen" deprecated="1"><content type="boolean"/></parameter>
<parameter name="mode" unique-group="a">
<content type="select" default="plain"><option value="plain"/><option value="tls"/></content>
</parameter>
</parameters>
<actions>
<action name="start" timeout="20s" start-delay="0"/>
<action name="stop" timeout="1min"/>
<action name="monitor" timeout="20" interval="10s" depth="0"/>
<action name="monitor" timeout="20" interval="9s" depth="10" role="Promoted"/>
</actions>
</resource-agent>
