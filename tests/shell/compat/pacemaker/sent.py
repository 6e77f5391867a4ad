"""What configuration management sends to `cibadmin`."""

from __future__ import annotations


PURGE = """/cib/configuration/*[not(
  self::nodes or self::resources or self::constraints or
  self::crm_config
)]
| /cib/configuration/*[self::constraints or self::resources]/*
| /cib/configuration/nodes/*/*
| /cib/configuration/crm_config//nvpair[not(
  @name="dc-version" or @name="cluster-name" or
  @name="cluster-infrastructure" or @name="have-watchdog"
)]"""
"""All that a user configures, in the form in which Ansible's role ha_cluster selects it."""
