// Prints the stages of every incident. It reads the stack's table, because polling the API would start more functions.
import { paginateListExecutions, SFNClient } from '@aws-sdk/client-sfn';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import { requireIncident } from '../../../src/core/incidents/transitions.ts';
import { incidentPartition, indexes, keys, prefixes } from '../../../src/core/platform/store/keys.ts';
import { iterateList, loadItem, loadItems } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import type { DemoDeployment } from '../demo/deployment.ts';
import { mailboxPath } from '../demo/mailbox.ts';
import { repeat } from '../demo/repeat.ts';
import { type Emulator, getClientConfig } from '../deploy.ts';
import { account } from '../up.ts';
import { describeEntry, describeReasoning, type Observed } from './describe.ts';
import { printStage, type Stage } from './stage.ts';

type StandIns = Pick<Observed, 'signedIn' | 'isRecorded'>;
/** A stage that is printed only once for its key. */
type KeyedStage = readonly [key: string, stage: Stage];

/** Starts printing, until `cleanup` is disposed. */
export function watchStages(
  emulator: Emulator,
  deployment: DemoDeployment,
  standIns: StandIns,
  cleanup: AsyncDisposableStack,
): void {
  deployment.alarms.on('change', ({ alarmName, state, previousState }) => {
    const isOwn = alarmName?.startsWith(`${deployment.stack}-`);
    if (!isOwn && [state.value, previousState.value].includes('ALARM'))
      printStage({ name: 'CloudWatch', text: `Alarm ${alarmName} is in state ${state.value}.` });
  });
  const readIncidents = createIncidentReader(deployment, standIns);
  const readExecutions = createExecutionReader(emulator, deployment.stack);
  const printed = new Set<string>();
  const printOnce = ([key, stage]: KeyedStage): void => {
    if (!printed.has(key)) printStage(stage);
    printed.add(key);
  };
  const poll = async (): Promise<void> => {
    // Executions are read first and printed last, so that none is shown before its incident.
    const executions: KeyedStage[] = [];
    for await (const stage of readExecutions()) executions.push(stage);
    for await (const stage of readIncidents()) printOnce(stage);
    for (const stage of executions) printOnce(stage);
  };
  repeat('follow the incidents', 2, poll, cleanup);
}

/** Returns a function that yields the start of each investigation, and every execution that has failed. */
function createExecutionReader(emulator: Emulator, stack: string): () => AsyncGenerator<KeyedStage> {
  const config = getClientConfig(emulator);
  const client = new SFNClient(config);
  const name = 'Step Functions';
  return async function* () {
    for (const workflow of ['investigation', 'remediation']) {
      const machine = `${stack}-${workflow}`;
      const stateMachineArn = `arn:aws:states:${config.region}:${account}:stateMachine:${machine}`;
      for await (const { executions = [] } of paginateListExecutions({ client }, { stateMachineArn }))
        for (const { executionArn = '', status } of executions) {
          if (workflow === 'investigation') yield [executionArn, { name, text: `Started ${machine}.` }];
          if (status !== 'RUNNING' && status !== 'SUCCEEDED')
            yield [executionArn + status, { name, problem: 'FAILED', text: `${executionArn} ended as ${status}.` }];
        }
    }
  };
}

/** Returns a function that yields the stages of the audit entries that were added since its last call. */
function createIncidentReader({ store, tenant, url }: DemoDeployment, standIns: StandIns) {
  const positions = new Map<string, number>();

  async function* readNewStages(id: string): AsyncGenerator<KeyedStage> {
    const partition = incidentPartition(tenant, id);
    const after = keys.log(tenant, id, positions.get(id) ?? 0).sk;
    const entries = await loadItems(store, schemas.log, partition, prefixes.log, after);
    if (entries.length === 0) return;
    const { value: incident } = await requireIncident(store, { tenant, incident: id });
    const reasoning = (await loadItem(store, schemas.reasoning, keys.reasoning(tenant, id)))?.value;
    const proposals = (await loadItems(store, schemas.proposal, partition, prefixes.proposal)).map(
      ({ value }) => value,
    );
    const observed = { ...standIns, incident, reasoning, proposals, mailboxUrl: url + mailboxPath };
    for (const { value: entry } of entries) {
      positions.set(id, entry.seq);
      for (const stage of describeReasoning(entry, observed)) yield [`${id} ${stage.name} ${stage.text}`, stage];
      const stage = describeEntry(entry, observed);
      if (stage !== undefined) yield [entry.hash, stage];
    }
  }

  return async function* (): AsyncGenerator<KeyedStage> {
    const query = { list: indexes.incidents(tenant), limit: 100 };
    const incidents: Incident[] = [];
    for await (const { value } of iterateList(store, schemas.incident, query)) incidents.push(value);
    for (const incident of incidents) {
      const label = incidents.length > 1 ? ` [${incident.namespace ?? incident.title}]` : '';
      for await (const [key, stage] of readNewStages(incident.id)) yield [key, { ...stage, text: stage.text + label }];
    }
  };
}
