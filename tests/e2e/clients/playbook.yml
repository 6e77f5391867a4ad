# Each task whose name begins with "change" has something to do in the first run, and nothing in the second.
- hosts: localhost
  gather_facts: false
  tags: resources
  tasks:
    - name: change, by a new fencing device
      community.general.pacemaker_stonith:
        name: power
        stonith_type: fence_dummy
        stonith_options: ["status_file={{ folder }}/power", "pcmk_host_list=node1,node2"]
        stonith_operations: [{operation_action: monitor, operation_options: [interval=5min]}]
        agent_validation: true
    - name: change, by a new resource in a new group
      community.general.pacemaker_resource:
        name: web
        resource_type: {resource_standard: ocf, resource_provider: hashell, resource_name: Dummy}
        resource_option: []
        resource_meta: [resource-stickiness=5, priority=2]
        resource_operation: [{operation_action: monitor, operation_option: [interval=30s, timeout=60s]}]
        resource_argument: {argument_action: group, argument_option: [site]}
    - name: change, by a new promotable clone
      community.general.pacemaker_resource:
        name: db
        resource_type: {resource_standard: ocf, resource_provider: hashell, resource_name: Stateful}
        resource_option: []
        resource_argument: {argument_action: promotable, argument_option: [notify=true]}
    - name: change, by cloning
      community.general.pacemaker_resource:
        name: single
        state: cloned
        resource_clone_ids: [several]
        resource_clone_meta: [interleave=true, clone-max=2]
    - name: change, by enabling
      community.general.pacemaker_resource: {name: idle, state: enabled}
    - &wait
      name: wait, as enabling, disabling and deleting do not
      ansible.builtin.command: pcs status wait 120
      changed_when: false
    - name: change, by disabling
      community.general.pacemaker_resource: {name: busy, state: disabled}
    - *wait
    - name: change, by deleting
      community.general.pacemaker_resource: {name: old, state: absent}
    - *wait
    - name: change, by deleting a fencing device
      community.general.pacemaker_stonith: {name: spare, state: absent}
    - *wait
    - name: clean up
      community.general.pacemaker_cluster: {state: cleanup}
    - name: read
      community.general.pacemaker_info:

- hosts: localhost
  gather_facts: false
  tags: maintenance
  tasks:
    - name: change, by beginning the maintenance
      community.general.pacemaker_cluster: {state: maintenance}

- hosts: localhost
  gather_facts: false
  tags: online
  tasks:
    - name: change, by ending the maintenance
      community.general.pacemaker_cluster: {state: online}
