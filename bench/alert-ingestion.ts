import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as wait } from 'node:timers/promises';
import { generateLoad } from './support/load-generator.ts';
import { createMeasurement, type Measurement, median, sampleSystemLoad } from './support/measurement.ts';
import { isTempDirInMemory, withTempDir } from './support/process.ts';
import { startBareServer, startServer } from './support/server.ts';

/**
 * Builds an Alertmanager payload with one alert. Each index has its own workload and opens a new incident, which is the
 * most expensive case. Repeating an index produces a duplicate.
 */
function buildAlertBody(index: number, startsAt: string): string {
  const workload = `app-${index}`;
  const labels = {
    alertname: 'KubePodCrashLooping',
    container: 'app',
    deployment: workload,
    namespace: `team-${index % 10}`,
    pod: `${workload}-7d9c5b6f48-x2x8k`,
    severity: 'critical',
  };
  return JSON.stringify({
    version: '4',
    groupKey: `{}:{alertname="KubePodCrashLooping", pod="${labels.pod}"}`,
    truncatedAlerts: 0,
    status: 'firing',
    receiver: 'mendgate',
    groupLabels: { alertname: labels.alertname },
    commonLabels: labels,
    commonAnnotations: {},
    externalURL: 'https://alertmanager.example.com',
    alerts: [
      {
        status: 'firing',
        labels,
        annotations: { description: `Pod ${labels.namespace}/${labels.pod} is restarting.` },
        startsAt,
        endsAt: '0001-01-01T00:00:00Z',
        generatorURL: 'https://prometheus.example.com/graph?g0.expr=kube_pod_container_status_waiting_reason',
        fingerprint: index.toString(16).padStart(16, '0'),
      },
    ],
  });
}

/** Returns the rows per second that SQLite writes with one durable transaction per row. */
function measureRawInserts(rows: number, bytes: number): Promise<number> {
  return withTempDir(async (folder) => {
    const db = new DatabaseSync(join(folder, 'baseline.db'));
    try {
      db.exec('PRAGMA journal_mode = WAL');
      db.exec('PRAGMA synchronous = FULL');
      db.exec('CREATE TABLE messages (id INTEGER PRIMARY KEY, body TEXT NOT NULL) STRICT');
      const insert = db.prepare('INSERT INTO messages (body) VALUES (?)');
      const body = 'x'.repeat(bytes);
      // Warm up and create the WAL file, as the server does before it is measured.
      for (let row = 0; row < 200; row += 1) insert.run(body);
      const startTime = performance.now();
      for (let row = 0; row < rows; row += 1) insert.run(body);
      return (rows * 1000) / (performance.now() - startTime);
    } finally {
      db.close();
    }
  });
}

const runs = 5;
const requests = 1000;
/** Enough for JIT compilation to finish. The first thousand requests run at about two thirds of full speed. */
const warmUpRequests = 4000;
const clients = 16;
const timeoutMs = 60_000;

/**
 * Measures webhook throughput up to the 202 response, when the alert is durable (`synchronous=FULL`). The server opens
 * incidents on the same thread during the test. Each run uses a new server to exclude earlier backlog.
 */
export async function benchmarkAlertIngestion(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const startsAt = new Date().toISOString();
  const bytes = getQueueRowSize(buildAlertBody(requests, startsAt));
  const scenarios = {
    distinct: {
      body: (n: number) => buildAlertBody(n + 1, startsAt),
      values: [] as number[],
      baseline: [] as number[],
    },
    duplicates: { body: () => buildAlertBody(0, startsAt), values: [] as number[], baseline: [] as number[] },
  };
  const http: number[] = [];
  let before = await measureRawInserts(requests, bytes);
  for (let run = 0; run < runs; run += 1) {
    http.push(await measureBareServer((n) => buildAlertBody(n, startsAt)));
    for (const { body, values, baseline } of Object.values(scenarios)) {
      values.push(await measureIngestion(body, startsAt));
      // Average the baseline before and after, because the speed of a shared disk varies.
      const after = await measureRawInserts(requests, bytes);
      baseline.push((before + after) / 2);
      before = after;
    }
  }
  const notes = [
    `${requests} alerts per run after ${warmUpRequests} warm-up requests, over ${clients} keep-alive connections without pipelining`,
    `baseline: ${bytes}-byte rows, WAL, synchronous=FULL, one transaction per row`,
    `a bare Node HTTP server handles ${median(http).toFixed(0)} requests per second from the same clients`,
    ...(isTempDirInMemory() ? ['the temporary directory is on tmpfs; set TMPDIR to a disk for realistic results'] : []),
  ];
  const result = (
    id: string,
    description: string,
    { values, baseline }: { values: number[]; baseline: number[] },
  ): Measurement =>
    createMeasurement({
      id,
      description,
      unit: 'per s',
      values,
      baseline: { description: 'raw SQLite inserts', values: baseline },
      load,
      notes: id === 'accept-distinct' ? notes : [],
    });
  return [
    result('accept-distinct', 'durable ingestion, distinct alerts', scenarios.distinct),
    result('accept-duplicates', 'durable ingestion, duplicate alerts', scenarios.duplicates),
  ];
}

function measureIngestion(body: (n: number) => string, startsAt: string): Promise<number> {
  return withTempDir(async (folder) => {
    const server = await startServer(join(folder, 'data'));
    try {
      const secret = readFileSync(join(server.data, 'secrets', 'webhook.alertmanager'), 'utf8').trim();
      const headers = { 'content-type': 'application/json', authorization: `Bearer ${secret}` };
      const post = { url: `${server.address}/webhooks/alertmanager/alertmanager`, headers, clients, timeoutMs };
      await generateLoad({ ...post, body: () => buildAlertBody(0, startsAt), requests: warmUpRequests }, 202);
      // Let the warm-up backlog drain.
      await wait(3000);
      return await generateLoad({ ...post, body, requests }, 202);
    } finally {
      await server.child.stop();
    }
  });
}

async function measureBareServer(body: (n: number) => string): Promise<number> {
  const { child, address } = await startBareServer();
  try {
    const post = { url: address, headers: { 'content-type': 'application/json' }, body, clients, timeoutMs };
    await generateLoad({ ...post, requests: warmUpRequests }, 202);
    return await generateLoad({ ...post, requests }, 202);
  } finally {
    await child.stop();
  }
}

/** Returns the size in bytes of a delivery's queue row: the base64 body plus metadata. */
function getQueueRowSize(body: string): number {
  const id = '0'.repeat(26);
  const metadata = { id, tenant: 'default', webhook: 'alertmanager', source: 'alertmanager', cluster: 'demo' };
  const receivedAt = new Date(0).toISOString();
  const bytes = Buffer.from(body).toString('base64');
  return JSON.stringify({ ...metadata, receivedAt, contentType: 'application/json', bytes }).length;
}
