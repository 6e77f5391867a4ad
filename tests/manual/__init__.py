"""Verifies the examples and links of the README and the manual, and makes the picture of the README.

Each block is verified according to its tag:

- `sh`: Lines for a Unix shell, without a prompt.
- `crm`: The configure language. A block may use the ids of earlier blocks on its page.
- `toml`: hashelld.toml, or some of its tables.
- `console`: A session, with prompts and output.
- `python`, `json`, `yaml`, `ini`: Text in that language.
- `text`: Output, grammar, or another program's file.
"""
