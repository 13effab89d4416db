import { Option } from 'commander';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { PrivateQuestion } from '../../contracts/llm/private-thread.ts';
import { quoteShellWord } from '../../text/text.ts';
import { describeStep } from '../../views/llm/investigation.ts';
import { describeOverview, describeTopic, toIncidentRequest } from '../../views/questions/overview.ts';
import type { ApiClient } from '../client/api-client.ts';
import { poll } from '../client/poll.ts';
import { defineCommand } from '../define-command.ts';
import { formatCitedText } from '../output/reasoning.ts';
import { emptyLine, getFormatOptions, joinBlocks, toBlocks, withoutWrapping } from '../output/screen.ts';
import { printLine, printStderr } from '../output/terminal.ts';

/** The `ask` command. */
export const askCommand = defineCommand({
  usage: 'ask <question>',
  description:
    'Ask about your systems. It changes nothing, opens no incident, and only you see the answer. ' +
    'Without an LLM, it shows the health and recent changes of what the question names',
  arguments: { question: { description: 'It can name workloads, namespaces, a cluster or an AWS resource' } },
  options: [
    new Option('-c, --continue', 'Follow up the thread that you asked in last').conflicts('thread'),
    new Option('--thread <id>', 'Follow up this thread'),
  ],
  examples: ['ask "Why is checkout slow?"', 'ask "What changed in shop today?"', 'ask --continue "Since when?"'],
  async run({ client, args: { question: text } }, options: { continue?: boolean; thread?: string }) {
    const continued = options.continue ? await findLastThread(client) : options.thread;
    const { thread, question: id } = await client.call('ask-private-question', { body: { text, thread: continued } });
    let printed = 0;
    const question = await poll(async () => {
      const { questions } = await client.call('get-private-thread', { params: { thread } });
      const asked = questions.find((item) => item.id === id);
      for (const step of asked?.steps?.slice(printed) ?? []) printStderr(describeStep(step));
      printed = asked?.steps?.length ?? printed;
      return asked?.status === 'pending' ? undefined : asked;
    });
    if (question.failure !== undefined)
      throw new MendgateError('Unavailable', 'the question was not answered', question.failure);
    return { thread, ...question };
  },
  print: (question, { commandPrefix }) => printLine(formatQuestion(question, commandPrefix)),
});

async function findLastThread(client: ApiClient): Promise<string> {
  const { items } = await client.call('list-private-threads');
  const [last] = items.toSorted((a, b) => Date.parse(b.updatedAt) - Date.parse(a.updatedAt));
  if (last !== undefined) return last.id;
  throw new MendgateError('NotFound', 'you have no thread to continue', 'Ask without --continue.');
}

function formatQuestion(question: PrivateQuestion & { thread: string }, commandPrefix: string): string {
  const { thread, overview, answer, notes = [] } = question;
  const options = getFormatOptions();
  const { title, ...place } = toIncidentRequest(question);
  const flags = Object.entries(place).flatMap(([name, value]) => (value ? [`--${name}`, String(value)] : []));
  const next = [
    `Follow up: ${commandPrefix} ask --thread ${thread} QUESTION`,
    `Open an incident: ${commandPrefix} investigate ${[title, ...flags].map(quoteShellWord).join(' ')}`,
  ];
  const parts = overview && !answer ? describeOverview(overview) : [];
  return joinBlocks([
    ...toBlocks('About', overview ? describeTopic(overview) : [], options),
    { name: 'Answer', lines: answer ? formatCitedText('Answer', answer) : [] },
    ...parts.flatMap(({ label, lines }) => toBlocks(label, lines, options)),
    ...toBlocks('Note', notes, options),
    emptyLine,
    ...toBlocks('Next', next, withoutWrapping(options)),
  ]);
}
