import { errorCodes } from '../../contracts/common/errors.ts';
import { getCatalog } from '../../runtime/local/catalog.ts';
import { defineCommand } from '../define-command.ts';
import { printTable } from '../output/terminal.ts';

/** The `catalog` command, which works without a running server. */
export const catalogCommand = defineCommand({
  usage: 'catalog <kind>',
  examples: ['catalog causes', 'catalog actions --format json'],
  run({ args: { kind } }) {
    const items =
      kind === 'errors'
        ? Object.entries(errorCodes).map(([code, definition]) => ({
            id: code,
            title: `HTTP ${definition.status}, exit ${definition.exitCode}${definition.retryable ? ', retryable' : ''}`,
          }))
        : getCatalog(kind);
    return { items, cursor: null };
  },
  print: ({ items }) =>
    printTable(
      ['ID', 'DESCRIPTION'],
      items.map((item) => [item.id, item.title]),
    ),
});
