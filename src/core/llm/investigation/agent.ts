import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import type { LlmPorts } from '../client.ts';
import { openLazily } from '../fixes/read-targets.ts';
import { createActionsTool } from '../fixes/tool.ts';
import { readConfiguration } from '../unknown-names.ts';
import { createAnswerFormat } from './answer.ts';
import { type Background, collectInitialObservations } from './context.ts';
import { type AgentPause, type AgentRequest, runAgent } from './loop.ts';
import { createReadTools, type ToolContext } from './tools.ts';

/** What to investigate, where to read from, and whose budget pays. */
export interface InvestigationRequest
  extends Background,
    Pick<ToolContext, 'subject' | 'cluster' | 'aws' | 'sources' | 'recordToolCall' | 'search'> {
  tenant: string;
  incident: string;
  /** See {@link AgentRequest}. */
  conversation: string;
  /** Identifies what is asked. The same ID resumes that message of the conversation. */
  message: string;
  /** Set if the conversation has an earlier answer, or if planning has refused that answer's fix. */
  continues?: 'situation' | 'refusal' | undefined;
  /** Why fixes got no plan. */
  refusals?: readonly string[] | undefined;
  pauseAt?: AgentRequest<unknown>['pauseAt'];
}

const requests = {
  opening: 'Investigate this incident.',
  situation:
    'These observations replace the earlier ones, and each `earlier plan` says what became of a plan. Keep what they still support, read only what is new, and answer for the present state.',
  refusal: 'Your plan was refused. Answer again with another plan, or with none. There is no further attempt.',
};

/** Lets a model read evidence, state the cause and recommend a plan. A failed model call is part of the result and is not thrown. */
export async function investigate(
  ports: LlmPorts,
  request: InvestigationRequest,
): Promise<InvestigationResult | AgentPause> {
  const { tenant, incident, conversation, subject, pauseAt, continues, refusals } = request;
  const context: ToolContext = {
    ...request,
    clock: ports.clock,
    sendLogs: await maySendLogs(ports.settings, tenant),
    settings: (await ports.settings.read(tenant, 'diagnosis')).value,
  };
  const configuration = readConfiguration(subject.clusterState);
  const open = openLazily(() => context);
  const result = await runAgent(ports, {
    tenant,
    incident,
    configuration,
    conversation,
    pauseAt,
    task: 'investigation',
    prompts: ['investigation', 'planning'],
    message: {
      id: request.message,
      input: { request: requests[continues ?? 'opening'], ...(refusals?.length && { refusals }) },
      observe: async () => (continues === 'refusal' ? [] : collectInitialObservations(context, request)),
    },
    tools: [...createReadTools(context), createActionsTool(subject)],
    answer: createAnswerFormat({ subject, open }),
  });
  if (result.status === 'paused') return result;
  const { answer, model: _model, problems: _checkedAgainLater, ...rest } = result;
  return { ...rest, finding: answer?.finding ?? null, ...(answer?.assessment && { assessment: answer.assessment }) };
}
