import { randomUUID } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { createEvidenceClient } from '../../../src/adapters/evidence/client.ts';
import type { LogSearch } from '../../../src/core/platform/ports/evidence-sources.ts';

interface Line {
  at: string;
  text: string;
  namespace: string;
  pod: string;
  container: string;
}
const toOtel = ({ namespace, pod, container }: Line, dot = '.') =>
  Object.fromEntries(
    Object.entries({ namespace, pod, container }).map(([key, value]) => [`k8s${dot}${key}${dot}name`, value]),
  );

const fluentBit = ({ at, text, namespace, pod, container }: Line) => ({
  '@timestamp': at,
  log: `${text}\n`,
  kubernetes: { namespace_name: namespace, pod_name: pod, container_name: container, labels: { app: 'x' } },
});
const shippers: Record<string, (line: Line) => object> = {
  'Fluent Bit': fluentBit,
  "Fluentd, with the runtime's prefix": (line) => ({
    ...fluentBit(line),
    log: undefined,
    message: `${line.at} stderr F ${line.text}`,
  }),
  Filebeat: ({ at, text, namespace, pod, container }) => ({
    '@timestamp': at,
    message: text,
    log: { file: { path: '/var/log/containers/x.log' } },
    kubernetes: { namespace, pod: { name: pod }, container: { name: container } },
  }),
  Vector: ({ at, text, namespace, pod, container }) => ({
    timestamp: at,
    message: text,
    kubernetes: { pod_namespace: namespace, pod_name: pod, container_name: container },
  }),
  'OpenTelemetry for OpenSearch': (line) => ({ '@timestamp': line.at, body: line.text, resource: toOtel(line) }),
  'OpenTelemetry for Elasticsearch': (line) => ({
    '@timestamp': line.at,
    body: { text: line.text },
    resource: { attributes: toOtel(line) },
  }),
  'Data Prepper': (line) => ({ time: line.at, body: line.text, resource: { attributes: toOtel(line, '@') } }),
};
const mapStrings = (type: string) => ({
  dynamic_templates: [{ strings: { match_mapping_type: 'string', mapping: { type } } }],
});
const mappings = { 'dynamic fields': {}, keywords: mapStrings('keyword'), text: mapStrings('text') };

const pod = 'cart-api-7d9c6b5f4-x2x8k';
const line = (second: number, text: string, fields: Partial<Line> = {}): Line => ({
  at: `2026-05-01T10:00:0${second}.000Z`,
  text,
  namespace: 'shop',
  pod,
  container: 'app',
  ...fields,
});
const own = [line(1, 'started'), line(2, 'java.net.SocketTimeoutException: Read timed out')];
const replica = line(3, 'replica', { pod: 'cart-api-7d9c6b5f4-b7kqz' });
const lookalikes = [
  line(4, 'other namespace', { namespace: 'shop-staging' }),
  line(5, 'other workload', { pod: 'cart-api-worker-5f6d7c8b9-qq2xz' }),
  line(6, 'too old', { at: '2026-04-01T10:00:00.000Z' }),
];
const range = { from: '2026-05-01T09:00:00.000Z', to: '2026-05-01T11:00:00.000Z' };
const budget = { calls: 2, bytes: 1e7, seconds: 60 };

/** Tests the log store against a real server. */
export function describeLogStore(getUrl: () => string): void {
  async function createIndex(documents: readonly object[], mapping: object = {}, name = `logs-${randomUUID()}`) {
    const send = async (path: string, body: string) => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`${getUrl()}/${name}${path}`, { method: 'PUT', headers, body });
      expect(await response.text()).not.toContain('"error"');
    };
    await send('', JSON.stringify({ mappings: mapping }));
    await send('/_bulk?refresh', documents.map((item) => `{"index":{}}\n${JSON.stringify(item)}\n`).join(''));
    return name;
  }
  const search = async (options: object, query: Partial<LogSearch>) => {
    const credentials = async () => ({ accessKeyId: 'AKIDEXAMPLE', secretAccessKey: 'secret' });
    const config = { type: 'opensearch', url: getUrl(), ...options } as const;
    const client = createEvidenceClient('logs', config, { openAws: () => ({ region: 'eu-west-1', credentials }) });
    return client.searchLogs?.({ range, limit: 10, budget, ...query });
  };

  describe('log store', () => {
    const layouts = Object.entries(shippers).flatMap(([shipper, format]) =>
      Object.entries(mappings).map(([mapped, mapping]) => ({ shipper, format, mapped, mapping })),
    );
    test.each(layouts)('reads the logs of $shipper, stored as $mapped', async ({ format, mapping }) => {
      const index = await createIndex([replica, ...lookalikes, ...own].map(format), mapping);
      const find = async (query: Partial<LogSearch>) => (await search({ index }, query))?.lines;
      expect(await find({ namespace: 'shop', pod, container: 'app' })).toEqual(own);
      expect(await find({ namespace: 'shop', workload: 'cart-api' })).toEqual([...own, replica]);
      expect(await find({ contains: 'TimeoutException: Read' })).toEqual(own.slice(1));
    });

    test('reads the default indices of all shippers together, also with GET only', async () => {
      const namespace = randomUUID();
      const formats = Object.values(shippers);
      const lines = formats.map((_, index) => line(index, `line ${index}`, { namespace }));
      for (const [index, format] of formats.entries())
        await createIndex([format(lines[index] as Line)], Object.values(mappings)[index % 3]);
      expect((await search({}, { namespace, pod }))?.lines).toEqual(lines);
      const index = await createIndex(own.map(fluentBit));
      expect((await search({ index, sigv4: 'es' }, { namespace: 'shop', pod, container: 'app' }))?.lines).toEqual(own);
    });

    test('keeps the newest lines, orders those of one millisecond, and says what it left out', async () => {
      const documents = [3, 1, 4, 2].map((n) => ({
        ...fluentBit(line(1, `frame ${n}`)),
        time: `2026-05-01T10:00:01.000${n}00000Z`,
      }));
      const index = await createIndex(documents, { properties: { '@timestamp': { type: 'date_nanos' } } });
      expect(await search({ index }, { pod, limit: 3 })).toMatchObject({
        lines: [2, 3, 4].map((n) => line(1, `frame ${n}`)),
        truncated: 'Older lines were left out.',
      });
    });

    test('uses configured fields, and applies the filter whatever the query is', async () => {
      const index = await createIndex(
        ['prod', 'test'].map((cluster) => ({ ts: range.from, line: `in ${cluster}`, k8s: { pod }, cluster })),
      );
      await expect(search({ index }, { pod })).rejects.toMatchObject({ hint: expect.stringContaining('podField') });
      const options = { index, timeField: 'ts', messageField: 'line', podField: 'k8s.pod', filter: 'cluster:prod' };
      expect((await search(options, { pod, query: 'x) OR (*' }))?.lines).toMatchObject([{ text: 'in prod' }]);
    });

    test('reports a failed shard, a missing index and an invalid query', async () => {
      const withCode = (code: unknown) => own.map((item) => ({ ...fluentBit(item), code }));
      const unsearchable = { properties: { '@timestamp': { type: 'date', doc_values: false } } };
      const index = `${await createIndex(withCode(1))},${await createIndex(withCode(1), unsearchable, randomUUID())}`;
      expect(await search({ index }, { pod })).toMatchObject({
        lines: own,
        truncated: expect.stringContaining('1 of 2 shards failed'),
      });
      await expect(search({ index }, { pod: 'other' })).rejects.toThrow('shards failed');
      await expect(search({ index: 'missing-*' }, { pod })).rejects.toThrow('no index matches');
      await expect(search({ index: 'missing' }, { pod })).rejects.toThrow('no such index');
      await expect(search({ index }, { query: 'a:[' })).rejects.toMatchObject({ code: 'Unprocessable' });
    });
  });
}
