import type { FileResult } from '../../contracts/knowledge/ingestion.ts';
import type { SearchResult } from '../../contracts/knowledge/search.ts';
import { describeCodePage } from '../../views/knowledge/files.ts';
import { colorize, getTerminalWidth, printLine, printStderr, wrap } from './terminal.ts';

/** Prints one line per file, its errors and a total. */
export function printFileResults(results: readonly FileResult[]): void {
  for (const { path, status, documents, duplicateOf, codePage, errors, errorCount } of results) {
    const counts = Object.entries(documents).filter(([, count]) => count > 0);
    const details = [
      ...(counts.reduce((sum, [, count]) => sum + count, 0) > 1
        ? counts.map(([name, count]) => `${count} ${name}`)
        : []),
      ...(status === 'duplicate' ? [`same as ${duplicateOf}`] : []),
    ];
    printLine(
      `${colorize(errorCount > 0 ? 'red' : 'green', status.padEnd(9))}  ${path}${details.length > 0 ? ` (${details.join(', ')})` : ''}`,
    );
    const omitted = errorCount > errors.length ? [`and ${errorCount - errors.length} more`] : [];
    const reading = codePage ? [describeCodePage(codePage)] : [];
    for (const line of [...reading, ...errors, ...omitted]) printLine(`${' '.repeat(13)}${line}`);
  }
  const totals = [...Map.groupBy(results, ({ status }) => status)].map(
    ([status, files]) => `${files.length} ${status === 'error' ? 'failed' : status}`,
  );
  printLine(`\nFiles: ${totals.join(', ')}.`);
}

/** Prints each hit with its source and the part that matched. */
export function printSearchResult({ status, items, warnings }: SearchResult, commandPrefix: string): void {
  for (const warning of warnings) printStderr(`Warning: ${warning}`);
  if (status === 'empty')
    printLine(`The knowledge base is empty. Add files with \`${commandPrefix} knowledge add PATH\`.`);
  if (status === 'no_match') printLine('No relevant documents found.');
  for (const [index, { document, title, excerpt, score }] of items.entries()) {
    const heading = title.startsWith(document.title) ? title : [document.title, title].filter(Boolean).join(' > ');
    printLine(`${index + 1}. ${colorize('bold', heading)}`);
    printLine(colorize('dim', `   ${document.path} (${document.type}, score ${score.toFixed(2)})`));
    printLine(`   ${wrap(excerpt, getTerminalWidth() - 3).join('\n   ')}\n`);
  }
}
