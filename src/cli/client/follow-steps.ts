import type { Client } from '../../shared/api/client.ts';
import { describeStep } from '../../views/llm/investigation.ts';
import { printStderr } from '../output/terminal.ts';

/** Returns a function that prints the agent's new steps to stderr, of one conversation or of all. Call it while waiting. */
export function followSteps(client: Client, incident: string, id?: string): () => Promise<void> {
  const printed = new Map<string, number>();
  return async () => {
    const { items } = await client.call('list-conversations', { params: { incident }, query: { id } });
    for (const { id: conversation, steps } of items) {
      for (const step of steps.slice(printed.get(conversation) ?? 0)) printStderr(describeStep(step));
      printed.set(conversation, steps.length);
    }
  };
}
