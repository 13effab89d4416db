import * as z from 'zod';
import { truncateText } from '../../../../text/text.ts';
import { formatPassage } from '../../../../views/knowledge/passage.ts';
import { mayQuoteLogs } from '../../../knowledge/log-documents.ts';
import { maskText } from '../../../platform/common/masking.ts';
import { maxObservationLength } from '../render.ts';
import type { AgentTool } from '../tool.ts';
import { type ToolContext, toNotice } from './reader.ts';

const KnowledgeInput = z.strictObject({ query: z.string().min(1).max(500) });
const maxPassages = 4;

/** Creates the tool that searches the knowledge base. */
export const createKnowledgeTool = ({ search, sendLogs }: ToolContext): AgentTool<z.infer<typeof KnowledgeInput>> => ({
  name: 'knowledge',
  description: "Searches the team's runbooks and past incidents.",
  input: KnowledgeInput,
  async run({ query }) {
    const result = await search?.(query);
    if (result === undefined || result.status === 'empty')
      return toNotice('knowledge base', 'The knowledge base is empty.');
    const hits = result.items.filter((hit) => sendLogs || !mayQuoteLogs(hit)).slice(0, maxPassages);
    if (hits.length === 0) return toNotice('knowledge base', 'No relevant document was found.');
    return {
      type: 'context',
      from: truncateText(`knowledge base: ${[...new Set(hits.map(({ document }) => document.title))].join('; ')}`, 300),
      text: hits
        .map((hit) => {
          const room = Math.floor(maxObservationLength / hits.length) - hit.document.title.length - 3;
          const masked = { ...hit, title: maskText(hit.title), text: maskText(hit.text) };
          return `${hit.document.title}\n${formatPassage(masked, room)}`;
        })
        .join('\n\n'),
    };
  },
});
