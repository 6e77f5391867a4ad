"""`crm`: scripts written for crmsh run, and what they parse is printed as crmsh prints it.

Most lines are hashell's own commands. The modules here translate words that crmsh spells differently, and print what
crmsh takes from Pacemaker's tools.

At the prompt of `crm`, `hashell status` gives hashell's answer, and shadows and `options` are hashell's. Refused are
`-D uppercase`, -H, -X, --scriptdir, and CRM_CONFIG_FILE. Other values of -D, and -R, are ignored.
"""
