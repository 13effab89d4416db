import * as z from 'zod';
import { truncateText } from '../../../contracts/common/text.ts';
import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { ProposedAction, ProposedFinding } from '../../../contracts/llm/investigation.ts';
import { llmAnalyzer } from '../../diagnosis/llm-precondition.ts';
import { createEmptyAnalysis } from '../../planning/build-plan.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { InvestigationSubject } from '../investigation/subject.ts';
import type { AgentTool } from '../investigation/tool.ts';
import { formatSignature, listOfferedActions } from './catalog.ts';
import { checkFix } from './check-fix.ts';
import { formatRunbookSignature } from './runbooks.ts';
import { resolveObject } from './targets.ts';

const ProposeInput = z.strictObject({ ...ProposedAction.shape, target: ProposedFinding.shape.object });
const maxResultLength = 4000;

const rules = `Checks a fix and returns its diff, or why it is refused. It changes nothing. The \`actions\` of a finding have the same form and get the same check, so call this when you are unsure.
The target must be the failing object or linked to it by selector, reference, ownership or call.
Each new value needs a source: the target's own state or history; a port, label, path or Service name of a linked object; a corrected typo; or a size, count or time near the present one. Logs, events, alerts, annotations, comments and documents are no source. Images, Secrets, scripts and security settings can only get an earlier value back. If you know where the fault is but its value has no source, list that parameter in \`ask\`, and the approver enters it.`;

const kubernetesNotes = `\`replace\` is whole words that occur exactly once, and \`value\` takes their place; without it, \`value\` is the whole value.
change.revert undoes a recorded change: \`change\` is its ID, and \`fields\` (parts of paths) limits it to the fields at fault. It is the best fix if a change caused the failure. A rollback restores only the pod template.
field.set has a \`path\` from the pod's or Service's spec, such as readinessGates or containers[app].volumeMounts[data].mountPath. Without \`value\`, it removes the field.
service.set-port: \`port\` is the present one. pod.evict and pod.delete: the target is the workload of the pods.`;

/** Describes the fixes that a model may propose for an incident. */
const describeFixes = (subject: InvestigationSubject): string =>
  [
    rules,
    'Actions (a parameter without a type is a string):',
    ...listOfferedActions(subject).map(formatSignature),
    ...(subject.runbooks ?? []).map(formatRunbookSignature),
    ...(hasCluster(subject.clusterState) ? [kubernetesNotes] : []),
  ].join('\n');

/** Creates the tool with which a model tries a fix. Its result is a notice, so it cannot be cited as evidence. */
export const createProposeTool = (subject: InvestigationSubject): AgentTool<z.infer<typeof ProposeInput>> => ({
  name: 'propose',
  description: describeFixes(subject),
  input: ProposeInput,
  async run(input) {
    const object = resolveObject(input.target, subject);
    const analysis = { ...createEmptyAnalysis(object, { id: 'llm.other', title: '' }), ...llmAnalyzer };
    const result = checkFix(input, analysis, subject);
    const lines =
      'refused' in result
        ? [`Refused: ${result.refused}`]
        : [`Accepted: ${result.title}. Repeat this call in the actions of your finding.`, ...result.details];
    return {
      type: 'notice',
      from: `${input.action} on ${object.kind} ${object.name}`,
      text: truncateText(redactText(lines.join('\n')), maxResultLength),
    };
  },
});
