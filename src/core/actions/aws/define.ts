import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import { join } from 'shlex';
import { stringify } from 'yaml';
import type { AwsActionId, AwsChange } from '../../../contracts/aws/changes.ts';
import { type AwsStateOf, type awsKinds, formatAwsRef } from '../../../contracts/aws/resources.ts';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { AwsStep } from '../../../contracts/remediation/step.ts';
import { type AwsView, findAwsView, isViewOf } from '../../evidence/aws/view.ts';
import type { Action, ActionRefusal } from '../action.ts';

/** What an AWS action would do. */
interface AwsDraft {
  title: string;
  solution: string;
  /** The arguments of the equivalent AWS CLI command. */
  command: (string | number)[];
  change: AwsChange;
}

interface AwsActionDefinition<K extends keyof typeof awsKinds, P> extends Pick<Action<P>, 'title' | 'risk' | 'params'> {
  id: AwsActionId;
  step: Pick<AwsStep, 'effect' | 'idempotent' | 'confirmRollback'>;
  /** Also runs just before execution, so every refusal is a precondition. */
  build(params: P, view: AwsView<AwsStateOf<K>>, limits: Guardrails['aws']): AwsDraft | ActionRefusal;
}

/** Creates an action that makes one change to one kind of AWS resource. */
export function defineAwsAction<K extends keyof typeof awsKinds, P>(
  kind: K,
  { step, build, ...fields }: AwsActionDefinition<K, P>,
): Action<P> {
  return {
    ...fields,
    group: 'aws',
    rules: [],
    reads: [],
    build(params, { target, cluster, guardrails }) {
      const view = findAwsView(cluster, target);
      if (!isViewOf(view, kind))
        return {
          refused: `${formatAwsRef(target)} could not be read: ${cluster.aws?.gaps[0]?.reason ?? 'not collected'}`,
        };
      const draft = build(params, view, guardrails.aws);
      if ('refused' in draft) return draft;
      const { title, solution, command, change } = draft;
      const preview = join(['aws', ...command.map(String), '--region', target.region ?? '']);
      if (!view.evidence.enabledActions.includes(fields.id))
        return {
          refused: `${fields.id} is not enabled; to do it yourself in account ${target.account}, run: ${preview}`,
        };
      const { arn, uid } = view.state;
      const drift = 'after' in change ? ' If infrastructure as code manages it, change it there too.' : '';
      return {
        title,
        solution: `${solution} The resource is in account ${target.account}, ${target.region}.${drift}`,
        preview,
        diff: renderChange(formatAwsRef(target), change),
        blastRadius: { workloads: 1, replicas: countReplicas(change, view), services: [target.name] },
        verification: { type: 'aws' },
        writes: [],
        steps: [{ type: 'aws.change', ...step, title, ref: target, arn, ...(uid !== undefined && { uid }), change }],
      };
    },
  };
}

const fieldNames: Record<AwsActionId, string> = {
  'ecs.redeploy': 'deployment',
  'ecs.scale': 'desiredCount',
  'autoscaling.set-size': 'size',
  'eks.set-node-group-size': 'size',
  'lambda.roll-back-alias': 'functionVersion',
  'sqs.redrive': 'latestRedrive',
  'rds.grow-storage': 'allocatedStorageGiB',
};

function renderChange(label: string, change: AwsChange): string {
  const render = (value: unknown) => stringify({ [fieldNames[change.action]]: value });
  const after = 'after' in change ? change.after : '(new)';
  return createTwoFilesPatch(label, label, render(change.before), render(after), 'current', 'planned', {
    headerOptions: FILE_HEADERS_ONLY,
  });
}

/** Counts the tasks or instances after the change. */
function countReplicas(change: AwsChange, { state }: AwsView): number {
  if (change.action === 'ecs.scale') return change.after;
  if ('after' in change && typeof change.after === 'object') return change.after.desired;
  return 'desired' in state ? state.desired : 1;
}
