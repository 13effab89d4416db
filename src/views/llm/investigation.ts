import type { AgentStep } from '../../contracts/llm/investigation.ts';

/** Says in one line what a step did, such as `2. Read logs of pod/shop/cart-1 app`. */
export function describeStep({ number, tool, input }: AgentStep): string {
  if (tool === 'answer') return `${number}. Answer`;
  // The steps of an older incident can have a tool that checked a plan.
  return tool === 'propose' ? `${number}. Check a fix (${input})` : `${number}. Read ${input || tool}`;
}
