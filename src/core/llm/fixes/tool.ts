import * as z from 'zod';
import { awsSetActionId } from '../../../contracts/aws/changes.ts';
import { awsResourceTypes } from '../../../contracts/aws/resource-types/registry.ts';
import { truncateText } from '../../../contracts/common/text.ts';
import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { ProposedPlan } from '../../../contracts/llm/investigation.ts';
import { listSettablePaths } from '../../actions/aws/set.ts';
import { llmAnalyzer } from '../../diagnosis/llm-precondition.ts';
import { createEmptyAnalysis } from '../../planning/build-plan.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import type { AgentTool } from '../investigation/tool.ts';
import { findRecommendedCandidate } from './candidates.ts';
import { formatSignature, listOfferedActions } from './catalog.ts';
import { checkFix } from './check-fix.ts';
import { describeCommands } from './commands/step.ts';
import { listStepTargets, type OpenReader, readTargets } from './read-targets.ts';
import { formatRunbookSignature } from './runbooks.ts';

const ProposeInput = z.strictObject({ plan: ProposedPlan.min(1) });
const maxResultLength = 4000;

const rules = `Checks a plan and returns its diff, or why it is refused. It changes nothing. The \`plan\` of your answer has the same form and gets the same check, so call this when you are unsure.
The steps run in order, and are approved and rolled back as one. Whatever you can read can be a target. Write the kind of a custom resource with its group, as in Certificate.cert-manager.io. A runbook or an AWS action must be the only step.`;

const kubernetesNotes = `object.patch edits the content, labels and annotations of an object of any kind, and creates a missing ConfigMap. Examples of \`path\`: containers[app].env[TIMEOUT].value, containers[app].args[1], spec.template.metadata.annotations[example.com/key], data[nginx.conf], spec.ports[http].targetPort. With \`replace\`, \`value\` takes the place of that text, which must occur once. Without \`value\`, the field is removed. The consumers of a ConfigMap are restarted for you.
Make the smallest edit that removes the fault. Reverting a whole release for one wrong line or field is worse than correcting that one.
You can write numbers, words, arguments, lines of a file and fields of a custom resource, which the approver confirms. An address must be a Service with a selector, in the target's namespace or one that it already calls. Any other host or image must be in the target's own configuration or history.
You cannot write a new image, identity, Secret reference or security setting. Put back its earlier value or line, remove its line or argument, or set \`ask\` on that edit: the approver then chooses the value, so give the narrowest \`path\` or \`replace\`. You can change RBAC and admission. Keep placeholders out of \`replace\` and \`value\`.
change.revert undoes a recorded change: \`change\` is its ID, and \`fields\` (parts of paths) limits it to the fields at fault. A rollback restores only the pod template. pod.evict and pod.delete: the target is the workload of the pods. pod.delete also has a user force out a pod that is stuck terminating on an unreachable node. object.delete deletes its target, of any other kind.`;

const settable = awsResourceTypes.flatMap(({ kind }) => {
  const paths = listSettablePaths(kind);
  return paths.length === 0 ? [] : `${kind}: ${paths.join(', ')}`;
});
const awsNotes = `${awsSetActionId} gives settings new values, and removes one without \`value\`. Its paths are ${settable.join('; ')}. It has no \`ask\`. Any other setting, and an outside address, identity or security setting in a variable, can only be restored with change.revert. ecs.scale can also lower the count.`;

/** Describes the fixes that a model may propose for an incident. */
const describeFixes = (subject: InvestigationSubject): string =>
  [
    rules,
    'Actions (a parameter without a type is a string):',
    ...listOfferedActions(subject).map(formatSignature),
    ...(subject.runbooks ?? []).map(formatRunbookSignature),
    ...(hasCluster(subject.clusterState) ? [kubernetesNotes] : []),
    ...(listOfferedActions(subject).some(({ id }) => id === awsSetActionId) ? [awsNotes] : []),
    ...describeCommands(subject),
  ].join('\n');

/** Creates the tool with which a model tries a plan. Its result is a notice, so it cannot be cited as evidence. */
export const createProposeTool = (
  subject: InvestigationSubject,
  open: OpenReader,
): AgentTool<z.infer<typeof ProposeInput>> => ({
  name: 'propose',
  description: describeFixes(subject),
  input: ProposeInput,
  async run({ plan }) {
    const from = plan.map(({ action, target }) => (target ? `${action} on ${target.kind} ${target.name}` : action));
    const withTargets = await readTargets(subject, listStepTargets(plan), open);
    const text = truncateText(redactText(describeResult(plan, withTargets).join('\n')), maxResultLength);
    return { type: 'notice', from: from.join(', '), text };
  },
});

function describeResult(plan: z.infer<typeof ProposedPlan>, subject: InvestigationSubject): string[] {
  if (findRecommendedCandidate(plan, subject)) return ['Accepted.'];
  const analysis = createEmptyAnalysis({ kind: 'Unknown', name: '' }, { id: 'llm.other', title: '' });
  const result = checkFix(plan, { ...analysis, ...llmAnalyzer }, subject);
  if ('refused' in result) return [`Refused: ${result.refused}`];
  return [`Accepted: ${result.action.message}. Repeat it as the \`plan\` of your answer.`, ...result.details];
}
