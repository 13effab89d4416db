import { type Scenario, scenarios } from '../../../src/adapters/demo/scenarios.ts';
import type { Clusters } from '../../../src/core/platform/ports/cluster.ts';
import { setUpSlack } from './channels.ts';
import { startTestServer } from './http.ts';

const feed: Scenario = scenarios['demo-feed'];
/** A workload that crashes although nothing has changed, so that its log is the only evidence. */
const scenario: Scenario = {
  namespace: feed.namespace,
  workloads: feed.workloads.filter(({ name }) => name === 'checkout'),
  alert: { ...scenarios['demo-config'].alert },
};

const withLog = (clusters: Clusters, log: string): Clusters => ({
  async open(...args) {
    const cluster = await clusters.open(...args);
    return { ...cluster, logs: async (query) => (await cluster.logs(query)) && log };
  },
});

const collectText = (value: unknown): string =>
  typeof value === 'object' && value !== null
    ? Object.entries(value)
        .map(([key, item]) =>
          ['text', 'fallback'].includes(key) && typeof item === 'string' ? item : collectText(item),
        )
        .join('')
    : '';

const restoreUrls = (text: string): string => text.replace(/\[([:.])\]/g, '$1');

/** Lets a pod crash with a line, and returns the text of the first email and of Slack's messages, and all that was sent. */
export async function sendLastLine(line: string): Promise<{ email: string; slack: string; raw: string }> {
  const server = await startTestServer({
    scenario,
    usersWithEmail: ['ada'],
    wrapPorts: (ports) => ({ ...ports, clusters: withLog(ports.clusters, `${line}\n`) }),
  });
  const receiver = await setUpSlack(server);
  await server.deliver(server.alertPayload());
  const { subject, text, html } = await server.until('an email', async () => server.mailbox[0]);
  await server.until('a Slack message', async () => receiver.received[0]);
  const posts = receiver.received.map(({ body }) => body);
  return {
    email: restoreUrls(`${subject}\n${text}`),
    slack: restoreUrls(posts.map(({ blocks = '[]' }) => collectText(JSON.parse(blocks))).join('\n')),
    raw: restoreUrls([html, ...posts.flatMap(Object.values)].join('\n')),
  };
}
