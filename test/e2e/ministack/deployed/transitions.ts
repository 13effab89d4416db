import {
  DescribeExecutionCommand,
  paginateGetExecutionHistory,
  paginateListExecutions,
  SFNClient,
} from '@aws-sdk/client-sfn';
import { pollUntil } from '../../../../tools/k8s/kube.ts';
import type { createDeploymentClient } from './client.ts';

const isWatching = (states: readonly string[]): boolean =>
  states.includes('Close remediation') &&
  states.lastIndexOf('Wait for next check') > states.indexOf('Close remediation');

/** Waits until an incident's executions have ended or only watch for a recurrence. Returns the names of the states that they entered. */
export async function listTransitions(
  { config, outputs }: ReturnType<typeof createDeploymentClient>,
  incident: string,
): Promise<string[]> {
  const client = new SFNClient(config);
  const listStates = async (executionArn: string | undefined) => {
    const names: string[] = [];
    for await (const { events = [] } of paginateGetExecutionHistory({ client }, { executionArn }))
      names.push(...events.flatMap((event) => event.stateEnteredEventDetails?.name ?? []));
    return names;
  };
  const entered: string[] = [];
  for (const stateMachineArn of [outputs.InvestigationArn, outputs.RemediationArn])
    for await (const { executions = [] } of paginateListExecutions({ client }, { stateMachineArn }))
      for (const { executionArn } of executions) {
        const describe = () => client.send(new DescribeExecutionCommand({ executionArn }));
        if (JSON.parse((await describe()).input ?? '{}').incident !== incident) continue;
        const options = { timeoutMs: 120_000, intervalMs: 400 };
        const isSettled = async () =>
          (await describe()).status !== 'RUNNING' || isWatching(await listStates(executionArn));
        await pollUntil(`${executionArn} to end`, isSettled, options);
        entered.push(...(await listStates(executionArn)));
      }
  return entered;
}
