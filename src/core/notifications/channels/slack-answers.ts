// Shows the answer to a question outside an incident in an ephemeral message, which only its asker sees. Slack does not
// keep such a message, so it links to the thread in the console.

import type { PrivateQuestion, SlackAnswerJob } from '../../../contracts/llm/private-thread.ts';
import { truncateText } from '../../../text/text.ts';
import type { Entry } from '../../../views/decision/section.ts';
import { opinionLabel } from '../../../views/llm/opinion.ts';
import { describeOverview, describeTopic } from '../../../views/questions/overview.ts';
import { isJobOverdue } from '../../platform/common/job-timeout.ts';
import type { Ports } from '../../platform/ports/ports.ts';
import { authenticateAgain } from '../../questions/asker.ts';
import { listAnswers } from '../../questions/private/threads.ts';
import { loadQuestion } from '../../questions/store.ts';
import { sanitize, sanitizeLines } from '../sanitize.ts';

/** Slack allows 3,000 characters in a block. */
const maxTextLength = 2900;

/** Sends an answer to the Slack user who asked, if their account is still linked. After 15 minutes, it gives up. */
export async function showAnswerInSlack(
  ports: Pick<Ports, 'clock' | 'store' | 'site' | 'channels'>,
  { tenant, thread, question }: SlackAnswerJob,
): Promise<void> {
  const { store, clock } = ports;
  const origin = (await loadQuestion(store, { tenant, incident: thread, question })).origin?.value;
  if (origin?.slack === undefined || isJobOverdue(origin.at, clock.now())) return;
  const user = await authenticateAgain(store, tenant, origin, clock.now());
  const answered = user && (await listAnswers(ports, user, thread)).find(({ id }) => id === question);
  if (answered === undefined) return;
  const { credential, ...recipient } = origin.slack;
  const site = ports.site.getConfig().url?.replace(/\/$/, '');
  const paragraphs = listEntries(answered)
    .filter(({ lines }) => lines.length > 0)
    .map((entry) => [`${sanitize(entry.label)}:`, ...sanitizeLines(entry)].join('\n'));
  await ports.channels.replyInSlack({ tenant, credential }, recipient, {
    text: truncateText(paragraphs.join('\n\n'), maxTextLength),
    ...(site && { link: { label: 'See the evidence, or open an incident', url: `${site}/ask/${thread}` } }),
  });
}

/** As in an incident's thread, a cited line is named and not quoted. */
const listEntries = ({ overview, answer, failure, notes = [] }: PrivateQuestion): Entry[] => [
  { label: 'About', lines: overview ? describeTopic(overview) : [] },
  { label: 'Not answered', lines: failure ? [failure] : [] },
  { label: `Answer (${opinionLabel})`, lines: answer?.text.split('\n') ?? [] },
  { label: 'Note', lines: notes },
  { label: 'Sources', lines: answer?.sources.map(({ id, from }) => `[${id}] ${from}`) ?? [] },
  ...(overview && !answer ? describeOverview(overview) : []),
];
