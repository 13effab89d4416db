import type { InvestigationResult } from '../../../contracts/llm/investigation.ts';
import { maySendLogs } from '../../knowledge/log-documents.ts';
import type { LlmPorts } from '../client.ts';
import { openLazily } from '../fixes/read-targets.ts';
import { createActionsTool } from '../fixes/tool.ts';
import { readConfiguration } from '../unknown-names.ts';
import { createAnswerFormat } from './answer.ts';
import { type Background, collectInitialObservations } from './context.ts';
import { hashAccess, selectConversation } from './continuation.ts';
import { type AgentPause, type AgentRequest, runAgent } from './loop.ts';
import { createReadTools, type ToolContext } from './tools.ts';

/** What to investigate, where to read from, and whose budget pays. */
export interface InvestigationRequest
  extends Background,
    Pick<ToolContext, 'subject' | 'cluster' | 'aws' | 'sources' | 'code' | 'recordToolCall' | 'search'> {
  tenant: string;
  incident: string;
  /** Identifies what is asked. The same ID resumes that message of the incident's conversation. */
  message: string;
  /** Set if planning has refused the fix of the previous answer. */
  isCorrection?: boolean;
  /** Why fixes got no plan. */
  refusals?: readonly string[] | undefined;
  pauseAt?: AgentRequest<unknown>['pauseAt'];
}

/** Questions have the same instructions, so that they can continue a conversation. */
export const conversationPrompts = ['investigation', 'planning'] as const;

const requests = {
  opening: 'Investigate this incident.',
  news: 'This is what is new. Each `earlier plan` says what became of a plan. Read only what may have changed, and answer for the present state.',
  refusal: 'Your plan was refused. Answer again with another plan, or with none. There is no further attempt.',
};

/** Lets a model read evidence, state the cause and recommend a plan. A failed model call is part of the result and is not thrown. */
export async function investigate(
  ports: LlmPorts,
  request: InvestigationRequest,
): Promise<InvestigationResult | AgentPause> {
  const { tenant, incident, message, subject, pauseAt, isCorrection, refusals } = request;
  const context: ToolContext = {
    ...request,
    clock: ports.clock,
    sendLogs: await maySendLogs(ports.settings, tenant),
    settings: (await ports.settings.read(tenant, 'diagnosis')).value,
  };
  const configuration = readConfiguration(subject.clusterState);
  const open = openLazily(() => context);
  const access = hashAccess(context);
  const conversation = await selectConversation(ports, request, { message, access });
  const continued = isCorrection ? requests.refusal : requests.news;
  const result = await runAgent(ports, {
    tenant,
    incident,
    configuration,
    conversation,
    pauseAt,
    task: 'investigation',
    prompts: conversationPrompts,
    message: {
      id: message,
      access,
      input: {
        request: conversation === message ? requests.opening : continued,
        ...(refusals?.length && { refusals }),
      },
      observe: () => collectInitialObservations(context, request),
    },
    tools: [...createReadTools(context), createActionsTool(subject)],
    answer: createAnswerFormat({ subject, open }),
  });
  if (result.status === 'paused') return result;
  const { answer, problems: _checkedAgainLater, earlierObservations: _count, ...rest } = result;
  return { ...rest, finding: answer?.finding ?? null, ...(answer?.assessment && { assessment: answer.assessment }) };
}
