import { MendgateError } from '../../../contracts/common/errors.ts';
import { notConfigured } from '../../../contracts/llm/call.ts';
import type { QuestionOverview } from '../../../contracts/llm/overview.ts';
import type { QuestionOrigin } from '../../../contracts/llm/question.ts';
import { getProjectLimit } from '../../../contracts/tenancy/project.ts';
import { toSentence } from '../../../text/text.ts';
import {
  describeChanges,
  describeIncidents,
  describeReplicas,
  describeTopic,
} from '../../../views/questions/overview.ts';
import { canApprove } from '../../approvals/approvers.ts';
import { type Section, toSection } from '../../llm/investigation/budget.ts';
import { collectTopicObservations } from '../../llm/investigation/context.ts';
import { answerQuestion } from '../../llm/investigation/question.ts';
import { toNoteSections } from '../../llm/investigation/team.ts';
import { sanitizeReply } from '../../llm/investigation/validate.ts';
import { readConfiguration } from '../../llm/unknown-names.ts';
import { scopeRequestPorts } from '../../platform/access/tenancy/scoped-ports.ts';
import { authenticateAgain } from '../asker.ts';
import type { Answer, AnswerPorts } from '../process.ts';
import type { QuestionRef } from '../store.ts';
import { examineTopic } from './examine.ts';
import { listAnswers } from './threads.ts';
import { findTopic } from './topic.ts';

/**
 * Answers a question outside an incident, with the rights that the asker has now. The overview of its topic is the answer
 * if no model gives one.
 */
export async function answerPrivately(ports: AnswerPorts, ref: QuestionRef, origin: QuestionOrigin): Promise<Answer> {
  const { tenant, incident: thread } = ref;
  const fail = (failure: string) => ({ failure: sanitizeReply(failure), notes: [] });
  const user = await authenticateAgain(ports.store, tenant, origin, ports.clock.now());
  if (user === undefined || !canApprove(user)) return fail(`${origin.by} is no longer signed in as an approver.`);
  const projects = getProjectLimit(user)?.slice();
  if (projects?.length === 0) return fail('You are in no project. Ask an owner for access.');

  // These are the limits of the user's own requests. Each tool then checks the read scope as well.
  const limited = scopeRequestPorts(ports, user);
  const earlier = await listAnswers(ports, user, thread);
  const previous = earlier.findLast(({ overview }) => overview)?.overview;
  const topic = await findTopic(limited, user, { text: origin.text, previous, session: thread });
  const examined = await examineTopic(limited, user, thread, topic).catch((error: unknown) =>
    error instanceof MendgateError ? error : Promise.reject(error),
  );
  if (examined instanceof MendgateError) return fail(`${toSentence(examined.message)} ${examined.hint}`);
  const { overview, context } = examined;
  if (ports.llm.models === undefined) return { overview, projects, notes: [toFallbackNote(notConfigured.message)] };

  const { answer, failure, notes } = await answerQuestion(ports, {
    tenant,
    incident: thread,
    conversation: ref.question,
    question: origin.text,
    payer: user.id,
    earlier: earlier.flatMap(({ id, text, answer }) => (answer ? { id, question: text, answer: answer.text } : [])),
    live: context,
    configuration: readConfiguration(context.subject.clusterState),
    observe: () => collectTopicObservations(context, toSections(overview)),
  });
  return { overview, projects, answer, notes: failure === undefined ? notes : [toFallbackNote(failure)] };
}

const toFallbackNote = (reason: string): string =>
  `This is only the health and the recent changes. ${toSentence(reason)}`;

/** The model gets the findings with the rest of the diagnosis, from which logs are removed if they may not be sent. */
const toSections = (overview: QuestionOverview): Section[] => [
  ...toSection('notice', 'topic', describeTopic(overview), { share: 500 }),
  ...toNoteSections(overview.notes),
  ...toSection('cluster', 'replicas', describeReplicas(overview), { share: 500 }),
  ...toSection('context', 'open incidents', describeIncidents(overview), { share: 400 }),
  ...toSection('cluster', 'changes of the last day, newest first', describeChanges(overview), { share: 2000 }),
];
