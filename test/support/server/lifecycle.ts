import { expect, onTestFinished } from 'vitest';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { startTestServer } from './http.ts';
import { siteUrl, type TestServerOptions } from './test-server.ts';

/** The demo cluster has a fixable problem in `cart`, and nothing in the namespace `payments`. */
export const cart = { alertname: 'KubePodCrashLooping', namespace: 'shop', deployment: 'cart' };
export const unexplained = { alertname: 'HighErrorRate', namespace: 'payments', deployment: 'billing' };

/** Starts a test server with shortcuts for sending alerts and commands. `ada` receives email. */
export async function startLifecycleServer(options: TestServerOptions = {}) {
  const server = await startTestServer({ usersWithEmail: ['ada'], ...options });
  onTestFinished(() => expect(server.errors).toEqual([]));
  const enqueue = async (labels: Record<string, string>, status = 'firing') => {
    server.advance(1);
    const alerts = [{ status, labels, startsAt: server.now(), annotations: {} }];
    expect((await server.deliver({ version: '4', status, alerts })).status).toBe(202);
  };
  return {
    ...server,
    enqueue,
    fire: (labels: Record<string, string>) => enqueue(labels).then(server.drain),
    /** Opens an incident, and stops before its investigation. */
    async open(labels: Record<string, string>) {
      await enqueue(labels);
      await server.worker
        .due()
        .find(({ name }) => name === 'alert')
        ?.run();
    },
    resolve: (labels: Record<string, string>) => enqueue(labels, 'resolved').then(server.drain),
    async pass(seconds: number) {
      server.advance(seconds);
      await server.drain();
    },
    reach: (status: Incident['status']) =>
      server.until(status, async () => (await server.incidents()).find((incident) => incident.status === status)),
    command: (id: string, command: string, fields = {}) =>
      server.send('POST', `/api/v1/incidents/${id}/commands`, { as: 'bob', body: { command, ...fields } }),
    correct: (id: string, triage: object) =>
      server.send('POST', `/api/v1/incidents/${id}/feedback`, { as: 'bob', body: { triage, notes: 'checked' } }),
    get: async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'vera' })).body,
    /** The events of the incident emails so far. */
    announced: () =>
      server.mailbox
        .filter(({ text }) => text.includes(`${siteUrl}/incidents/`))
        .map(({ text }) => text.split('\n')[1]?.split(' · ')[0]),
  };
}
