# Keys are the options of `mendgate start` in camelCase. See docs/guides/self-host.md.
# Secrets, such as LLM_API_KEY, go in secrets.env next to this file.

logFormat: json
shutdownTimeout: 20
provision: configuration.yaml

# url: https://mendgate.example.com
# allowedHost: [mendgate]

# llmProvider: anthropic
# llmModel: claude-sonnet-5-5
# llmCheapModel: claude-haiku-5-5

# oidcIssuer: https://login.example.com
# oidcClientId: mendgate
# oidcRole: [sre=approver]
