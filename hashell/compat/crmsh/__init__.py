"""`crm`: scripts written for crmsh run, and what they parse is printed as crmsh prints it.

Most lines are hashell's own commands. The modules here translate words that crmsh spells differently, and print what
crmsh takes from Pacemaker's tools.
"""
