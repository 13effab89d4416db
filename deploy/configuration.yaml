# The users, webhooks, channels, settings and all else that an owner configures. See docs/reference/configuration.md.
# The server applies what has changed here when it starts, and removes what you have deleted.
# A key that ends in Env names a variable in secrets.env.

users:
  # ada: { role: owner, email: ada@example.com }

webhooks:
  # alerts: { source: alertmanager, secretEnv: ALERTMANAGER_TOKEN }

settings:
  # workflow: { incidentRetentionDays: 400 }
