// Lets the model in the `LLM_*` variables investigate the demo's `feed` outage, and saves its replies for the demo to replay.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openDemoCluster } from '../src/adapters/demo/index.ts';
import { recordingStart, toRecording } from '../src/adapters/demo/model/recording.ts';
import { createDemoMonitor } from '../src/adapters/demo/monitor.ts';
import { readDefaultConfig } from '../src/adapters/filesystem/default-config.ts';
import { createAesEncryptor } from '../src/adapters/secrets/aes-encryptor.ts';
import { createMemorySigner } from '../src/adapters/secrets/key-signer.ts';
import { createSecretHasher } from '../src/adapters/secrets/secret-hasher.ts';
import { openDatabase } from '../src/adapters/store/sqlite/database.ts';
import { createSocketRegistry } from '../src/adapters/websocket/local.ts';
import { alertSources } from '../src/contracts/alerts/sources.ts';
import { addSeconds } from '../src/contracts/common/time.ts';
import { AuditEntry } from '../src/contracts/incidents/audit-log.ts';
import type { ChatMessage, Llm } from '../src/core/platform/ports/llm.ts';
import { defaultTenant, generateSecret, getDefaultWebhooks, upsertWebhook } from '../src/runtime/local/bootstrap.ts';
import { createLocalClusters, describeClusters } from '../src/runtime/local/clusters.ts';
import { composeServer } from '../src/runtime/local/compose.ts';
import { addSamples } from '../src/runtime/local/demo/run.ts';
import { startHttpServer } from '../src/runtime/local/http/server.ts';
import { createLocalLlm } from '../src/runtime/local/llm.ts';
import { postToWebhook } from '../src/runtime/local/webhook-client.ts';

const output = join(import.meta.dirname, '../src/adapters/demo/model/feed.json');
const configDir = join(import.meta.dirname, '../layers/default-config');

const live = createLocalLlm(process.env);
if (live.models === undefined) throw new Error('No model is configured. See docs/guides/connect-llm.md.');
let conversation: ChatMessage[] = [];
const llm: Llm = {
  ...live,
  async complete(request) {
    const reply = await live.complete(request);
    if (reply.ok) conversation = [...request.messages, { role: 'assistant', ...reply }];
    else console.error(reply.failure.message);
    return reply;
  },
};

const { config } = readDefaultConfig(configDir, configDir);
for (const [name, task] of Object.entries(config.llm.tasks))
  Object.assign(task, { enabled: name === 'investigation', timeoutSeconds: 300, deadlineSeconds: 300 });

// The clock stands still while the model works, so that a slow model reaches no time limit.
let now = recordingStart;
const clock = { now: () => now };
const demo = openDemoCluster({ path: ':memory:', clock, scenarios: [] });
const sockets = createSocketRegistry({ clock });
const secret = generateSecret();
const events = new Set<AuditEntry['event']>();
const { ports, worker } = composeServer({
  tenant: defaultTenant,
  database: openDatabase(':memory:'),
  clock,
  config,
  llm,
  clusters: createLocalClusters(demo, []),
  connectedClusters: describeClusters(true, []),
  encryptor: createAesEncryptor(randomBytes(32)),
  secretHasher: createSecretHasher(async () => 'key'),
  signer: createMemorySigner(),
  auditSigner: createMemorySigner(),
  secrets: { read: async () => [secret] },
  secretWriter: { put: async () => {}, remove: async () => {} },
  site: { getConfig: () => ({ mode: 'local', demo: true, signIn: { kind: 'link' }, webSocketPath: '/live' }) },
  websockets: sockets,
  onLogEntry: ({ item }) => void events.add(AuditEntry.parse(item.body).event),
  onError: console.error,
});

async function advance(): Promise<void> {
  const [job] = worker.due();
  if (job === undefined) now = addSeconds(now, 1);
  else await job.run();
}

await addSamples(ports, 'examples/knowledge', advance);
for (const webhook of getDefaultWebhooks('demo')) await upsertWebhook(ports.store, webhook);
const server = await startHttpServer(ports, 0, console.error, sockets);
await createDemoMonitor({
  demo,
  clock,
  send(payload, source) {
    const webhook = { source, auth: alertSources[source].auth, path: `/webhooks/${source}/${source}` };
    return postToWebhook({ address: server.address, webhook, secret }, Buffer.from(JSON.stringify(payload)));
  },
}).start('feed');
await server.close();

while (!events.has('approval_requested')) {
  if (events.has('incident_escalated')) throw new Error('The model found no plan, so the recording was not replaced.');
  await advance();
}
writeFileSync(output, `${JSON.stringify(toRecording(live.models.strong[0] ?? '', conversation), null, 2)}\n`);
console.log(`Wrote ${output}.`);
