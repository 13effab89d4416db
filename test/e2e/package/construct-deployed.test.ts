import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CloudWatch, type StateValue } from '@aws-sdk/client-cloudwatch';
import { expect, onTestFinished, test } from 'vitest';
import { openDemoCluster } from '../../../src/adapters/demo/index.ts';
import { getScenario } from '../../../src/adapters/demo/monitor.ts';
import { systemClock } from '../../../src/adapters/shared/system-clock.ts';
import type { ApprovalDetails } from '../../../src/contracts/api/approvals.ts';
import type { ListResponse } from '../../../src/contracts/api/common.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { isSettled } from '../../../src/contracts/incidents/lifecycle.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';
import { connectDemoCluster } from '../../../tools/stack/demo/cluster-api.ts';
import { deployDemo } from '../../../tools/stack/demo/deployment.ts';
import type { Email } from '../../../tools/stack/demo/mailbox.ts';
import { toMiniStackTarget } from '../../../tools/stack/demo/ministack.ts';
import { type Emulator, getClientConfig, runCdk } from '../../../tools/stack/deploy.ts';
import { startMiniStack } from '../../../tools/stack/up.ts';
import { createApp, run } from './cdk-app.ts';
import { createUser, installation } from './installation.ts';

const stack = 'Prod-Mendgate';
/** The timeout only detects hangs. */
const waitOptions = { timeoutMs: 300_000, intervalMs: 2000 };

/** Deploys every stack of the app, and returns the outputs of Mendgate's. */
async function deployApp(app: string, emulator: Emulator, { stack: _, ...props }: Readonly<Record<string, string>>) {
  writeFileSync(join(app, 'props.json'), JSON.stringify(props));
  const flags = ['--app', 'node app.ts', '--require-approval', 'never', '--outputs-file', 'outputs.json'];
  await runCdk(emulator, ['deploy', 'Prod/*', ...flags], app);
  return JSON.parse(readFileSync(join(app, 'outputs.json'), 'utf8'))[stack];
}

test('a stack in a Stage takes an alarm of its app through an emailed approval to recovery', async () => {
  const cleanup = new AsyncDisposableStack();
  onTestFinished(() => cleanup.disposeAsync(), 60_000);
  const app = await createApp('emulated-app.ts.txt');
  const emulator = await startMiniStack();
  cleanup.defer(emulator.close);
  const target = toMiniStackTarget(emulator);
  const demo = openDemoCluster({ path: ':memory:', clock: systemClock, scenarios: [] });
  cleanup.defer(demo.close);
  const clusters = [await connectDemoCluster(demo, target.host, cleanup)];
  const props = { stack, llm: 'off', embeddings: 'off', openSearch: 'off' };
  const { url, token, call } = await deployDemo(target, clusters, props, cleanup, (...args) => deployApp(app, ...args));

  const runCommand = (command: string, ...args: string[]) =>
    run(app, [process.execPath, join(installation, 'dist/aws.js'), command, 'cdk.out', ...args], emulator.environment);
  expect(await runCommand('check', '--skip-checks', 'email')).toEqual({
    code: 0,
    output: expect.stringMatching(/^ok +stack\nok +removals$/m),
  });
  expect(await runCommand('add-owner', 'ada', 'ada@example.com')).toEqual({ code: 0, output: expect.any(String) });

  const cloudWatch = new CloudWatch(getClientConfig(emulator));
  const { MetricAlarms = [] } = await cloudWatch.describeAlarms({ AlarmNamePrefix: 'Prod-Shop-' });
  const setAlarm = (StateValue: StateValue) =>
    cloudWatch.setAlarmState({ AlarmName: MetricAlarms[0]?.AlarmName, StateValue, StateReason: 'Test' });
  demo.seed(getScenario('memory'));
  await setAlarm('ALARM');

  const findLink = async () => {
    const emails = (await (await fetch(`${url}/mailbox.json`)).json()) as Email[];
    const own = emails.filter(({ to }) => to === 'demo@example.com');
    return /\/decide#(\S+)/.exec(own.map(({ text }) => text).join('\n'))?.[1];
  };
  const link = await pollUntil('the approval email', findLink, waitOptions);
  const [request] = (await call<ListResponse<ApprovalDetails>>('/approvals')).items;
  await call(`/approvals/${request?.name}/decision`, { verdict: 'approved', planHash: request?.planHash, link });
  await pollUntil('the fix', async () => !demo.isFailing(getScenario('memory')), waitOptions);
  await setAlarm('OK');

  const findEnded = async () =>
    (await call<ListResponse<Incident>>('/incidents')).items.find(({ status }) => isSettled(status));
  expect(await pollUntil('the end of the incident', findEnded, waitOptions)).toMatchObject({
    source: 'cloudwatch',
    status: 'recovered',
  });
  expect(await runCommand('self-test', '--namespace', 'shop', '--timeout', '60')).toEqual({
    code: 0,
    output: expect.stringMatching(/^passed +cluster dry run/m),
  });
  // `npm run emulator` prints this command.
  expect(await createUser().run('--server', url, '--token', token, 'incidents', 'list')).toMatchObject({ code: 0 });
}, 900_000);
