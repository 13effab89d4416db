// Tells a model which steps a plan can have. Every request pays for the common ones, so the others are described on request.
import * as z from 'zod';
import { awsSetActionId } from '../../../contracts/aws/changes.ts';
import { awsResourceTypes } from '../../../contracts/aws/resource-types/registry.ts';
import { revertActionIds } from '../../../contracts/changes/revert.ts';
import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { commandActionId } from '../../../contracts/remediation/command.ts';
import { patchActionId } from '../../../contracts/remediation/sequence.ts';
import { sortByLikeness } from '../../../text/text.ts';
import { listSettablePaths } from '../../actions/aws/set.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import type { AgentTool } from '../investigation/tool.ts';
import { formatCall, formatSignature, listOfferedActions } from './catalog.ts';
import { describeCommands } from './commands/step.ts';
import { formatRunbookSignature } from './runbooks.ts';

/** The common actions, and what their names and parameters leave unsaid. */
const commonActions: Readonly<Record<string, string>> = {
  [patchActionId]:
    'for any kind. A `path` is like containers[app].env[TIMEOUT].value, data[nginx.conf] or spec.ports[http].port. `value` replaces the field, or only its text `replace`, which must occur once. Without `value`, the field is removed. Consumers of a ConfigMap are restarted. Add `ask` to have the approver choose a `value` if yours is missing or refused',
  [revertActionIds.revert]: 'undoes the change with that ID',
  [revertActionIds.recreate]: 'restores a deleted object',
  'object.delete': '',
  'job.suspend': '',
  'workload.restart': '',
  'workload.scale': '',
  'workload.roll-back': '',
};

const commandSummary = `${commandActionId} {title,command,undo?,loss}: if no action can do it. \`command\` and \`undo\` are {program:kubectl|helm|aws,args:[string]}, with args like ["exec","POD","--","sh","-c","psql -U USER -c 'ALTER …'"]. \`title\` and \`loss\` (what can be lost) are plain words`;

const planNotes =
  'The steps of a plan run in order, and are approved and rolled back as one. Whatever you can read can be a target. A runbook or an AWS action must be the only step.';

const kubernetesNotes = `object.patch edits the content, labels and annotations of an object, and creates a missing ConfigMap. More examples of \`path\`: containers[app].args[1], spec.template.metadata.annotations[example.com/key].
You can write numbers, words, arguments, lines of a file and fields of a custom resource, which the approver confirms. An address must be a Service with a selector, in the target's namespace or one that it already calls. Any other host or image must be in the target's own configuration or history.
You cannot write a new image, identity, Secret reference or security setting. Put back its earlier value or line, remove its line or argument, or add \`ask\` to that edit: if its value is missing or refused, the approver chooses one, so give the narrowest \`path\` or \`replace\`. You can tighten a securityContext, and change RBAC and admission. You can edit the text beside a masked value, which must keep its placeholder, its key and its host.
change.revert: \`fields\` (parts of paths) limits it to the fields at fault. A rollback restores only the pod template. pod.evict and pod.delete: the target is the workload of the pods. pod.delete also has a user force out a pod that is stuck terminating on an unreachable node.`;

/** Describes `aws.set` for some types of resources. */
function describeAwsSettings(kinds: readonly string[]): string {
  const settable = awsResourceTypes.flatMap(({ kind }) => {
    const paths = kinds.includes(kind) ? listSettablePaths(kind) : [];
    return paths.length === 0 ? [] : `${kind}: ${paths.join(', ')}`;
  });
  return `${awsSetActionId} gives settings new values, and removes one without \`value\`. Its paths are ${settable.join('; ') || 'none'}. Any other setting, and an outside address, identity or security setting in a variable, can only be restored with change.revert. ecs.scale can also lower the count.`;
}

/** Summarizes the actions that do not depend on the incident's evidence, so that a provider can cache the text. */
function summarizeActions(subject: InvestigationSubject): string {
  const offered = listOfferedActions(subject).filter(({ group }) => group !== 'aws');
  const common = Object.entries(commonActions).flatMap(([id, note]) =>
    offered.filter((action) => action.id === id).map((action) => [formatCall(action), note].filter(Boolean).join(': ')),
  );
  const rare = offered.flatMap(({ id }) => (id in commonActions ? [] : id));
  return [
    `Describes all actions of a plan, such as ${[...rare, 'runbooks'].join(', ')}. These need no call:`,
    ...common,
    ...(describeCommands(subject).length > 0 ? [commandSummary] : []),
  ].join('\n');
}

/** Lists the steps that only some incidents can have: SQL, AWS actions, and the runbooks that best fit `symptoms`. */
export function listIncidentActions(subject: InvestigationSubject, symptoms: string): string[] {
  const { clusterState, databases = [], runbooks = [] } = subject;
  const connections = databases.map(({ name, type, address }) => `${name} (${type}, ${address})`).join(', ');
  const inAws = listOfferedActions(subject).filter(({ group }) => group === 'aws');
  const kinds = clusterState.aws?.resources.map(({ ref }) => ref.kind) ?? [];
  return [
    ...(connections && describeCommands(subject).length > 0
      ? [`For one statement, prefer the command {program:sql,connection,statement,maxRows:int} on ${connections}.`]
      : []),
    ...(inAws.length > 0 ? [inAws.map(formatCall).join('; ')] : []),
    ...(inAws.some(({ id }) => id === awsSetActionId) ? [describeAwsSettings(kinds.slice(0, 1))] : []),
    ...sortByLikeness(runbooks, symptoms, ({ name, title }) => `${name} ${title}`).map(formatRunbookSignature),
  ];
}

/** Creates the tool that describes every step that a model may propose for an incident. */
export function createActionsTool(subject: InvestigationSubject): AgentTool {
  const offered = listOfferedActions(subject);
  const describeAll = () => [
    planNotes,
    'Actions (a parameter without a type is a string):',
    ...offered.map(formatSignature),
    ...(subject.runbooks ?? []).map(formatRunbookSignature),
    ...(hasCluster(subject.clusterState) ? [kubernetesNotes] : []),
    ...(offered.some(({ id }) => id === awsSetActionId)
      ? [describeAwsSettings(awsResourceTypes.map(({ kind }) => kind))]
      : []),
    ...describeCommands(subject),
  ];
  return {
    name: 'actions',
    description: summarizeActions(subject),
    input: z.strictObject({}),
    run: async () => ({ type: 'notice', from: 'the actions of a plan', text: describeAll().join('\n') }),
  };
}
