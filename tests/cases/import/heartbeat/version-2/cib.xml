<cib admin_epoch="0" epoch="12" have_quorum="true" num_peers="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <attributes>
          <nvpair id="a" name="default_resource_stickiness" value="100"/>
          <nvpair id="b" name="default-resource-failure-stickiness" value="-50"/>
          <nvpair id="c" name="no_quorum_policy" value="ignore"/>
          <nvpair id="d" name="short_resource_names" value="true"/>
        </attributes>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="0f6a3c1e-7b2d-4e58-9a10-3c5d7e9f1b24" uname="oak" type="normal"/>
      <node id="5b8e2d40-1c3f-4a67-8b92-6d0e4f2a7c15" uname="elm" type="normal"/>
    </nodes>
    <resources>
      <master_slave id="mirror">
        <meta_attributes id="mirror-options">
          <attributes>
            <nvpair id="e" name="master_max" value="1"/>
            <nvpair id="f" name="clone_max" value="2"/>
          </attributes>
        </meta_attributes>
        <primitive id="disk" class="ocf" provider="heartbeat" type="Stateful"/>
      </master_slave>
      <group id="shop" resource_stickiness="500">
        <primitive id="db" class="ocf" type="mysql">
          <operations>
            <op id="g" name="monitor" interval="20s" timeout="30s" on_fail="restart" start_delay="10s"/>
          </operations>
          <instance_attributes id="db-params">
            <attributes>
              <nvpair id="h" name="test_passwd" value="s3cret"/>
              <nvpair id="i" name="target_role" value="started"/>
            </attributes>
          </instance_attributes>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_order id="mirror-first" from="shop" to="mirror" action="start" to_action="promote" type="after"/>
      <rsc_colocation id="on-mirror" from="shop" to="mirror" to_role="Master" score="INFINITY"/>
      <rsc_location id="home" rsc="shop">
        <rule id="j" score="100">
          <expression id="k" attribute="#uname" operation="eq" value="oak"/>
        </rule>
      </rsc_location>
    </constraints>
  </configuration>
  <status>
    <node_state id="0f6a3c1e-7b2d-4e58-9a10-3c5d7e9f1b24" uname="oak" crmd="online"/>
  </status>
</cib>
