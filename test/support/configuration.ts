import { readToken, token } from './fakes/git-host.ts';

/** The secrets of the sample, by their variables. */
export const sampleSecrets = {
  DB_PASSWORD: 'correct horse battery',
  ALERTS_SECRET: 'the-secret-of-the-sample-webhook',
  PAGER_KEY: 'the-routing-key-of-the-pager',
  SLACK_BOT: 'xoxb-of-the-sample',
  SLACK_SIGNING: 'the-signing-secret-of-the-sample',
  METRICS_TOKEN: 'the-token-of-the-metrics',
  GIT_TOKEN: token,
  GIT_READ_TOKEN: readToken,
};

const toExported = (secrets: typeof sampleSecrets) => ({
  CREDENTIALS_LEDGER_DB_VALUE: secrets.DB_PASSWORD,
  CREDENTIALS_CHANNEL_LEDGER_PAGER_VALUE: secrets.PAGER_KEY,
  CREDENTIALS_CHANNEL_LEDGER_CHAT_VALUE: JSON.stringify({ botToken: secrets.SLACK_BOT }),
  WEBHOOKS_LEDGER_ALERTS_SECRET: secrets.ALERTS_SECRET,
  EVIDENCE_SOURCES_LEDGER_METRICS_CREDENTIAL: secrets.METRICS_TOKEN,
  REPOSITORIES_LEDGER_TOKEN: secrets.GIT_TOKEN,
  REPOSITORIES_LEDGER_READ_TOKEN: secrets.GIT_READ_TOKEN,
});

/** The same secrets, by the variables that an export names. */
export const exportedSecrets = toExported(sampleSecrets);

/** Returns new secrets, by the variables of both the sample and an export. */
export function rotateSecrets(version: string): Record<string, string> {
  const rotated = Object.entries(sampleSecrets).map(([variable, secret]) => [variable, `${secret}.${version}`]);
  const secrets = { ...sampleSecrets, ...Object.fromEntries(rotated) };
  return { ...secrets, ...toExported(secrets) };
}

/** Returns a configuration document that fills every section. Its silence ends a month after `now`. */
export const buildSample = ({ cluster, gitUrl, now }: { cluster: string; gitUrl: string; now: number }): string => `
users:
  lena: { role: approver, name: Léna Öst, email: lena@example.com, projects: [ledger] }
projects:
  ledger:
    description: Books the payments
    scopes: [{ cluster: ${cluster}, namespace: ledger }]
    connections: [ledger-db]
credentials:
  ledger-db: { type: password, valueEnv: DB_PASSWORD }
  ledger-vault: { type: token, store: vault, path: secret/ledger, field: token }
connections:
  ledger-db: { type: postgres, host: db.example.com, username: app, database: ledger, credential: ledger-db }
webhooks:
  ledger-alerts: { source: alertmanager, secretEnv: ALERTS_SECRET }
channels:
  ledger-pager: { type: pagerduty, tokenEnv: PAGER_KEY, projects: [ledger], events: [] }
  ledger-chat:
    type: slack
    conversation: C0123456789
    projects: [ledger]
    botTokenEnv: SLACK_BOT
    signingSecretEnv: SLACK_SIGNING
evidenceSources:
  ledger-metrics:
    config: { type: prometheus, url: "https://prometheus.example.com" }
    project: ledger
    credentialEnv: METRICS_TOKEN
repositories:
  ledger:
    provider: github
    url: ${gitUrl}
    mappings: [{ cluster: ${cluster}, namespace: ledger, path: deploy }]
    reading: { projects: [ledger] }
    tokenEnv: GIT_TOKEN
    readTokenEnv: GIT_READ_TOKEN
settings:
  workflow:
    incidentRetentionDays: null
    approvalTimeoutSeconds: { low: 7200 }
    escalation: [{ users: [lena], channels: [ledger-pager], timeoutSeconds: 600 }]
  masking: { patterns: ['LEDGER-\\d{8}'] }
runbooks:
  ledger-queue:
    projects: [ledger]
    source: |
      # Owned by the ledger team.
      name: ledger-queue
      title: Drain the queue
      steps:
        - name: Drain it
          manual: Drain the queue.
serviceManifests:
  ledger:
    intervalMinutes: null
    source: |
      name: ledger
      services:
        - name: ledger-api
          probes: [{ type: http, url: "https://ledger.example.com/health" }]
silences:
  settlement:
    match: { namespace: ledger, alertname: LedgerLag }
    weekly: { days: [1, 2], from: "22:00", to: "23:00", timeZone: Europe/Berlin }
    comment: Settlement delays the queue
    endsAt: ${new Date(now + 30 * 86_400_000).toISOString()}
notes:
  ${cluster}/ledger/api:
    text: Do not restart it during settlement.
`;
