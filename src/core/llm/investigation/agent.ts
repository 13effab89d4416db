import { hasCluster } from '../../../contracts/diagnosis/cluster-state.ts';
import { AgentAnswer, type InvestigationResult } from '../../../contracts/llm/investigation.ts';
import { awsCauses } from '../../diagnosis/causes/aws/registry.ts';
import { causes } from '../../diagnosis/causes/registry.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import type { LlmPorts } from '../client.ts';
import { checkResolution, loadModelGuard } from '../commands.ts';
import { createProposeTool } from '../fixes/tool.ts';
import { type Background, collectInitialObservations } from './context.ts';
import { type AgentPause, type AgentRequest, runAgent } from './loop.ts';
import { createReadTools, type ToolContext } from './tools.ts';
import { validateFindings } from './validate.ts';

/** What to investigate, where to read from, and whose budget pays. */
export interface InvestigationRequest
  extends Background,
    Pick<ToolContext, 'subject' | 'cluster' | 'aws' | 'sources' | 'recordToolCall' | 'search'> {
  tenant: string;
  incident: string;
  /** See {@link AgentRequest}. */
  conversation: string;
  /** Continues a conversation that has ended, for example with the reason why its fix was refused. */
  followUp?: AgentRequest<unknown>['message'] | undefined;
  /** Why the rules' fixes got no plan. */
  refusals?: readonly string[] | undefined;
  pauseAt?: AgentRequest<unknown>['pauseAt'];
}

/** Lets a model read evidence and report causes and fixes. A failed model call is part of the result and is not thrown. */
export async function investigate(
  ports: LlmPorts,
  request: InvestigationRequest,
): Promise<InvestigationResult | AgentPause> {
  const { tenant, incident, conversation, subject, pauseAt } = request;
  const context: ToolContext = {
    ...request,
    sendLogs: await maySendLogs(ports.settings, tenant),
    settings: (await ports.settings.read(tenant, 'diagnosis')).value,
  };
  const known = [
    ...(hasCluster(subject.clusterState) ? causes.filter(({ category }) => category !== 'unknown') : []),
    ...(subject.clusterState.aws?.resources.length ? awsCauses : []),
  ];
  const result = await runAgent(ports, {
    tenant,
    incident,
    conversation,
    pauseAt,
    task: 'investigation',
    prompts: ['investigation', 'planning'],
    variables: { causes: known.map(({ id, title }) => ({ id, title })) },
    message: request.followUp ?? {
      id: 'opening',
      input: { request: 'Investigate this incident.', ...(request.refusals && { refusedRuleFixes: request.refusals }) },
      observe: () => collectInitialObservations(context, request),
    },
    tools: [...createReadTools(context), createProposeTool(subject)],
    answer: {
      schema: AgentAnswer,
      check: ({ findings }, observations) => validateFindings(findings, observations, subject).problems,
      score: ({ findings }, observations) =>
        validateFindings(findings, observations, subject).accepted.reduce(
          (sum, { actions }) => sum + 1 + Math.min(actions.length, 1),
          0,
        ),
    },
  });
  if (result.status === 'paused') return result;
  const { answer, model: _model, problems: _checkedAgainLater, ...rest } = result;
  const guard = await loadModelGuard(ports.settings, tenant);
  const findings = answer?.findings ?? [];
  return {
    ...rest,
    findings: findings.map((finding) => ({ ...finding, resolution: checkResolution(finding.resolution, guard) })),
  };
}
