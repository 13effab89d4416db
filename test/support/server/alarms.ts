// A server whose CloudWatch alarms a test can change, and the events of those alarms.
import type { CompositeAlarm, MetricAlarm } from '@aws-sdk/client-cloudwatch';
import { expect } from 'vitest';
import { createAws } from '../../../src/adapters/aws-resources/accounts.ts';
import { readPayload } from '../builders/alert-payloads.ts';
import { account, type FakeAccount, region, startFakeAws } from '../fakes/fake-aws.ts';
import { startLifecycleServer } from './lifecycle.ts';
import { webhookSecret } from './test-server.ts';

/** When most of the alarms in `events/cloudwatch` fire. */
const firedAt = Date.parse('2026-11-20T03:14:07.512Z');

/** Starts the server. Without `canRead`, it has only the events. */
export async function startAlarmServer({ canRead = true } = {}) {
  const cloudWatch = {
    /** They fire and have their actions enabled, unless they state otherwise. */
    alarms: {} as Record<string, MetricAlarm & CompositeAlarm>,
    /** The active mute rule of each alarm. */
    mutes: {} as Record<string, string>,
    /** The ID and attributes of each firing contributor. `since` is when it began to fire. */
    contributors: [] as Record<string, string>[],
    isDown: false,
    deniesMuteRules: false,
  };
  const operations: FakeAccount['operations'] = {
    DescribeAlarms({ AlarmNames, AlarmTypes }) {
      if (cloudWatch.isDown) return undefined;
      const alarms = Object.entries(cloudWatch.alarms)
        .filter(([name]) => (AlarmNames as string[] | undefined)?.includes(name) ?? true)
        .map(([AlarmName, alarm]) => ({ AlarmName, StateValue: 'ALARM', ActionsEnabled: true, ...alarm }));
      const select = (type: string, isComposite: boolean) =>
        alarms.filter((alarm) => String(AlarmTypes).includes(type) && 'AlarmRule' in alarm === isComposite);
      return { MetricAlarms: select('MetricAlarm', false), CompositeAlarms: select('CompositeAlarm', true) };
    },
    ListAlarmMuteRules: ({ AlarmName }) =>
      cloudWatch.deniesMuteRules
        ? undefined
        : {
            AlarmMuteRuleSummaries: [cloudWatch.mutes[String(AlarmName)] ?? []].flat().map((name) => ({
              AlarmMuteRuleArn: `arn:aws:cloudwatch:${region}:${account}:alarm-mute-rule:${name}`,
              Status: 'ACTIVE',
            })),
          },
    DescribeAlarmContributors: () => ({
      AlarmContributors: cloudWatch.contributors.map(({ id, since, ...attributes }) => ({
        ContributorId: id,
        ContributorAttributes: attributes,
        StateReason: '',
        ...(since && { StateTransitionedTimestamp: Date.parse(since) / 1000 }),
      })),
    }),
  };
  const { connection, calls } = await startFakeAws({ operations, metric: () => undefined });
  const aws = createAws(canRead ? { regions: [region], actions: [], connect: async () => connection } : undefined);
  const server = await startLifecycleServer({ wrapPorts: (ports) => ({ ...ports, aws }) });
  const offset = Date.parse(server.now()) - firedAt;

  /** Reads an event file, moved to this server's account, cluster and starting time. */
  const readEvent = (file: string) =>
    JSON.parse(
      new TextDecoder()
        .decode(readPayload('cloudwatch', file))
        .replaceAll('123456789012', account)
        .replaceAll('eu-central-1', region)
        .replaceAll('prod-eu', 'demo')
        .replace(/2026-11-\d\dT[\d:.]+\+0000/g, (time) => new Date(Date.parse(time) + offset).toISOString()),
    );
  let events = 0;
  /** Reads an EventBridge event as a new one, with other fields in its detail and its state. */
  function buildEvent(file: string, detail: object = {}, state: object = {}) {
    const event = readEvent(file);
    const changed = { ...event.detail, ...detail, state: { ...event.detail.state, ...state } };
    return { ...event, id: `event-${++events}`, detail: changed };
  }
  async function enqueue(...payloads: object[]) {
    const options = { path: '/webhooks/cloudwatch/cloudwatch', headers: { 'x-mendgate-key': webhookSecret } };
    for (const payload of payloads) expect((await server.deliver(payload, options)).status).toBe(202);
  }
  /** Processes the events, and stops before any investigation. */
  async function ingest(...payloads: object[]) {
    await enqueue(...payloads);
    const findJob = () => server.worker.due().find(({ name }) => name === 'alert');
    for (let job = findJob(); job; job = findJob()) await job.run();
  }
  return {
    ...server,
    cloudWatch,
    calls,
    readEvent,
    buildEvent,
    ingest,
    receive: (...payloads: object[]) => enqueue(...payloads).then(server.drain),
    listSuppressed: async () => (await server.get('suppressed-alerts')).items,
  };
}
