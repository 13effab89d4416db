import { type AwsActionId, type AwsChange, getAwsAction } from '../../../contracts/aws/changes.ts';
import { isPublishing } from '../../../contracts/aws/resource-types/action.ts';
import type { AwsStateOf, awsKinds } from '../../../contracts/aws/resources.ts';
import { copyAsJson, type Json } from '../../../contracts/common/json.ts';
import type { Resource } from '../../../contracts/common/resource.ts';
import type { Guardrails } from '../../../contracts/config/settings.ts';
import type { AwsStep } from '../../../contracts/remediation/step.ts';
import { formatAwsRef } from '../../../views/aws/resources.ts';
import { type AwsView, findAwsView, isViewOf } from '../../evidence/aws/view.ts';
import type { Action, ActionContext, ActionRefusal, AwsStepDraft } from '../action.ts';
import { getStatus, listChangeReferences } from './references.ts';

/** What an AWS action would do. */
interface AwsDraft {
  title: string;
  solution: string;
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
    irreversible: step.effect === 'irreversible',
    group: 'aws',
    rules: [],
    reads: [],
    build(params, { target, cluster, guardrails }) {
      const view = findAwsView(cluster, target);
      if (!isViewOf(view, kind)) return refuseUnread(target, cluster);
      const draft = build(params, view, guardrails.aws);
      if ('refused' in draft) return draft;
      const { title, solution, change } = draft;
      return {
        title,
        solution: `${solution} ${describeLocation(target, 'after' in change)}`,
        blastRadius: { workloads: 1, replicas: countReplicas(change, view), services: [target.name] },
        verification: { type: 'aws' },
        writes: [],
        steps: [toAwsStep(target, view, change, { ...step, title })],
      };
    },
  };
}

/** Says where the resource is and, for a change of a value, what can overwrite that. */
export const describeLocation = ({ account, region }: Resource, changesValue: boolean): string =>
  `The resource is in account ${account}, ${region}.${changesValue ? ' If infrastructure as code manages it, change it there too.' : ''}`;

/** Refuses to change a resource that could not be read. */
export const refuseUnread = (target: Resource, { aws }: ActionContext['cluster']): ActionRefusal => ({
  refused: `${formatAwsRef(target)} could not be read: ${aws?.gaps[0]?.reason ?? 'not collected'}`,
});

/** Builds the step that makes a change to the resource of a view. A user runs it unless its action is enabled. */
export function toAwsStep(
  ref: Resource,
  view: AwsView,
  change: AwsChange,
  fields: Pick<AwsStep, 'title' | 'effect' | 'idempotent' | 'confirmRollback'>,
): AwsStepDraft {
  const { arn, uid } = view.state;
  const present = readPresentValues(ref, view, change);
  // Publishing a version changes the function's description for a moment.
  const needed = [change.action, ...(isPublishing(change) ? ['lambda.set-configuration'] : [])];
  const disabled = needed.find((action) => !view.evidence.enabledActions.includes(action));
  return {
    type: 'aws.change',
    ...fields,
    ...(disabled !== undefined && { byUser: { reason: `the action ${disabled} is not enabled` } }),
    ref,
    arn,
    ...(uid !== undefined && { uid }),
    change,
    ...(Object.keys(present).length > 0 && { present }),
  };
}

/** Returns what a user's command needs besides the change. Mendgate itself reads it again before it writes. */
function readPresentValues({ kind }: Resource, view: AwsView, change: AwsChange): Record<string, Json> {
  const { repeats = [] } = getAwsAction(change.action);
  const repeated = Object.entries({ ...view.state, ...view.settings }).filter(([name]) => repeats.includes(name));
  const inactive = listChangeReferences(kind, change).find((item) => getStatus(view, item) === 'inactive');
  return copyAsJson({ ...Object.fromEntries(repeated), deregistered: inactive?.name }) as Record<string, Json>;
}

/** Counts the tasks or instances after the change. */
export function countReplicas(change: AwsChange, { state }: AwsView): number {
  if (change.action === 'ecs.scale') return change.after;
  if ('after' in change && typeof change.after === 'object') return change.after.desired;
  return 'desired' in state ? state.desired : 1;
}
