import * as z from 'zod';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import { type AgentRequest, runAgent } from '../../../src/core/llm/investigation/loop.ts';
import type { AgentTool } from '../../../src/core/llm/investigation/tool.ts';
import { openClient, sampleRequest } from './client-fixture.ts';

const Answer = z.strictObject({ causes: z.array(z.string().max(20)).max(3) });
type Answer = z.infer<typeof Answer>;

/** Opens an agent with one tool, `read`. Its check rejects every cause that no observation contains. */
export function openAgent(env: NodeJS.ProcessEnv, configure?: Parameters<typeof openClient>[1]) {
  const client = openClient(env, (config) => {
    config.prompts.investigation = 'Find the cause.';
    configure?.(config);
  });
  let now = client.ports.clock.now();
  client.ports.clock = { now: () => now };
  const reads: string[] = [];
  const read: AgentTool<{ name: string; size?: number | undefined }> = {
    name: 'read',
    description: 'Reads a file.',
    input: z.strictObject({ name: z.string().max(20), size: z.int().min(0).max(20_000).optional() }),
    async run({ name, size = 0 }) {
      reads.push(name);
      if (name === 'broken') throw new Error('the disk is gone');
      return { type: 'cluster', from: name, text: `content of ${name}${' ab'.repeat(size / 3)}` };
    },
  };
  const ref = { tenant: sampleRequest.tenant, incident: sampleRequest.incident, conversation: 'first' };
  const check: AgentRequest<Answer>['answer']['check'] = ({ causes }, seen) =>
    causes
      .filter((cause) => !seen.some(({ type, text }) => type === 'cluster' && text.includes(cause)))
      .map((cause) => `${cause} is invented`);
  return {
    ...client,
    ref,
    reads,
    advance(seconds: number): void {
      now = addSeconds(now, seconds);
    },
    run: (request: Partial<AgentRequest<Answer>> = {}, ports = client.ports) =>
      runAgent(ports, {
        ...ref,
        task: 'investigation',
        message: { id: 'opening', input: { request: 'Why?' } },
        tools: [read],
        answer: {
          schema: Answer,
          check,
          score: async (answer, seen) => answer.causes.length - (check(answer, seen) as string[]).length,
        },
        ...request,
      }),
  };
}
