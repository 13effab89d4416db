import type { Command } from 'commander';
import { errorCodes } from '../../contracts/common/errors.ts';
import { getCatalog } from '../../runtime/local/catalog.ts';
import { formatExamples } from '../options.ts';
import { printJson, printTable } from '../output/terminal.ts';
import { createSession } from '../session.ts';

/** Registers `catalog`, which works without a running server. */
export function registerCatalogCommand(program: Command): void {
  program
    .command('catalog <kind>')
    .description('List supported causes, actions, sources or errors')
    .addHelpText('after', formatExamples('catalog causes', 'catalog actions --format json'))
    .action((kind: string, _options: object, command: Command) => {
      const items =
        kind === 'errors'
          ? Object.entries(errorCodes).map(([code, definition]) => ({
              id: code,
              title: `HTTP ${definition.status}, exit ${definition.exitCode}${definition.retryable ? ', retryable' : ''}`,
            }))
          : getCatalog(kind);
      if (createSession(command).format === 'json') return printJson({ items, cursor: null });
      printTable(
        ['ID', 'DESCRIPTION'],
        items.map((item) => [item.id, item.title]),
      );
    });
}
