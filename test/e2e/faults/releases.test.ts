// A pipeline waits for the verdicts on two releases with real traffic. It also tests what `npm run score -- releases` uses.
import { expect, test } from 'vitest';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { prometheusUrl } from '../../../tools/score/faults/monitoring.ts';
import { listPendingPlans } from '../../../tools/score/faults/responders/approver.ts';
import type { Case } from '../../../tools/score/releases/cases.ts';
import { releasedName, startTestbed } from '../../../tools/score/releases/testbed.ts';
import { createTempDir, spawnCli } from '../../support/process/run-cli.ts';
import { startReceiver } from '../../support/server/channels.ts';

const waitOptions = { timeoutMs: 300_000, intervalMs: 1000 };
const common = { kind: 'fixed', requestsPerSecond: 5, delivery: 'template', before: {}, change: {} } as const;
const faulty: Case = { ...common, id: 'faulty', isFaulty: true, change: { ERROR_SHARE: 0.2 } };
const harmless: Case = { ...common, id: 'harmless', isFaulty: false, otherFailsAfterSeconds: 0 };

async function getAlertState(namespace: string): Promise<string | undefined> {
  const { data } = (await (await fetch(`${prometheusUrl}/api/v1/alerts`)).json()) as {
    data: { alerts: { labels: Record<string, string>; state: string }[] };
  };
  return data.alerts.find(({ labels }) => labels.namespace === namespace)?.state;
}

test.skipIf(process.env.MENDGATE_TEST_CONTEXT)(
  'a faulty release gets an approval request before its alert fires, and a harmless one sends no message',
  async () => {
    await using testbed = await startTestbed(process.env.MENDGATE_TEST_KUBECONFIG ?? '', createTempDir());
    const { api, listIncidents, waitUntilRecorded } = testbed.server;
    const { token } = await api.call('create-token', { body: { name: 'pipeline', scopes: ['deployments'] } });
    const receiver = await startReceiver();
    await api.call('put-credential', {
      params: { credential: 'channel-team' },
      body: { type: 'token', value: receiver.url },
    });
    await api.call('put-channel', { params: { channel: 'team' }, body: { type: 'teams', credential: 'channel-team' } });

    async function release(subject: Case) {
      const installation = await testbed.install(subject);
      const { service, other } = installation;
      await waitUntilRecorded();
      await pollUntil('the traffic before the release', async () => service.countRequests().total > 450, waitOptions);
      await Promise.all([service.release(subject.change), other?.fail()]);
      const wait = ['deployments', 'wait', releasedName, '-n', subject.id, '--server', api.address, '--timeout', '500'];
      return { ...installation, ...(await spawnCli(wait, { env: { MENDGATE_TOKEN: token }, timeoutMs: 600_000 })) };
    }
    async function releaseFault() {
      await using result = await release(faulty);
      expect(result, result.stdout + result.stderr).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('Worse'),
      });
      const findOffer = async () => (await listIncidents([faulty.id])).flatMap(listPendingPlans)[0];
      expect((await pollUntil('the approval request', findOffer, waitOptions)).plan.diff).toContain('ERROR_SHARE');
      expect(await getAlertState(faulty.id)).toBe('pending');
      await pollUntil('its message', async () => receiver.received.length > 0, waitOptions);
    }
    async function releaseHarmless() {
      await using result = await release(harmless);
      expect(result, result.stdout + result.stderr).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('Healthy'),
      });
      expect(await getAlertState(harmless.id), 'the other service fails').toBeDefined();
    }
    await Promise.all([releaseFault(), releaseHarmless()]);
    expect(await listIncidents([harmless.id])).toEqual([]);
    expect(receiver.received.filter(({ raw }) => raw.includes(harmless.id))).toEqual([]);
  },
);
