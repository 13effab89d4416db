// A test alert takes the way of a real one, in a namespace of its own, so that it cannot lead to a change.

import type { TestAlertCheck } from '../../contracts/api/setup.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Client } from '../../shared/api/client.ts';

/** The namespace that test alerts name. It does not have to exist. */
const testNamespace = 'mendgate-test';

/** Builds a test alert in the generic format. Its title is unique, so that it does not join an earlier test. */
export const buildTestAlert = (webhook: string, delivery: string): string =>
  JSON.stringify({
    id: delivery,
    title: `Test alert for webhook ${webhook} (${delivery.slice(-5)})`,
    severity: 'info',
    namespace: testNamespace,
  });

/** Whether a test alert opened the incident. */
export const isTestIncident = ({ source, namespace }: Pick<Incident, 'source' | 'namespace'>): boolean =>
  source === 'generic' && namespace === testNamespace;

const pollSeconds = 2;
/** An investigation waits five minutes for a cluster that does not respond. */
const timeoutSeconds = 420;

/** How a caller waits, and shows the checks in the meantime. */
export interface TestAlertWatcher {
  sleep(seconds: number): Promise<unknown>;
  onProgress(checks: readonly TestAlertCheck[]): void;
}

/**
 * Sends a test alert, follows it until no check is pending, and closes its incident.
 *
 * @returns The checks. One that is still pending after seven minutes has failed.
 */
export async function runTestAlert(
  client: Client<'test-webhook' | 'get-test-alert' | 'run-incident-command'>,
  webhook: string,
  { sleep, onProgress }: TestAlertWatcher,
): Promise<TestAlertCheck[]> {
  const { delivery } = await client.call('test-webhook', { params: { webhook }, body: {} });
  const read = () => client.call('get-test-alert', { params: { delivery } });
  let progress = await read();
  for (let waited = 0; waited < timeoutSeconds && progress.checks.some(isPending); waited += pollSeconds) {
    onProgress(progress.checks);
    await sleep(pollSeconds);
    progress = await read();
  }
  const { incident, checks } = progress;
  if (incident !== undefined)
    await client.call('run-incident-command', {
      params: { incident },
      body: { command: 'close', reason: 'the test has ended' },
    });
  return checks.map((check) => (isPending(check) ? { ...check, status: 'failed' } : check));
}

const isPending = ({ status }: TestAlertCheck): boolean => status === 'pending';
