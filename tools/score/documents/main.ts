// Usage: npm run score -- documents DIRECTORY [--missing]

import { createReadStream, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Command } from 'commander';
import defaults from '../../../layers/default-config/knowledge.json' with { type: 'json' };
import { toMendgateError } from '../../../src/contracts/common/errors.ts';
import { readDocumentsTask } from '../../../src/core/knowledge/ingestion/read-documents.ts';
import { openParser } from '../../../src/runtime/parser/open.ts';
import { splitWords } from '../../../src/shared/knowledge/text.ts';

const program = new Command('npm run score -- documents')
  .description("Reports the share of each source's distinct words that its passages contain, by format.")
  .argument(
    '<directory>',
    'has a folder for each source, with its visible words in source.txt and a file for each format',
  )
  .option('--missing', 'list the words that were not found')
  .parse();
const [directory = ''] = program.args;
const parser = openParser();

/** Reads a file as an upload does, and returns the words that a keyword search can find. */
async function readWords(path: string): Promise<{ words: Set<string>; errors: string[] }> {
  const request = { input: { path, parts: [] }, chunking: defaults.chunking, createdAt: new Date().toISOString() };
  const results = await Array.fromAsync(
    parser.run(readDocumentsTask, request, { tenant: 'score', bytes: createReadStream(path) }),
  ).catch((error) => [{ error: toMendgateError(error).message }]);
  const texts = results.flatMap((result) =>
    'error' in result ? [] : [result.document.title, ...result.chunks.flatMap(({ title, text }) => [title, text])],
  );
  return {
    words: new Set(texts.flatMap(splitWords)),
    errors: results.flatMap((result) => ('error' in result ? result.error : [])),
  };
}

const scores = [];
for (const source of globSync(join(directory, '*/source.txt')).sort()) {
  const expected = new Set(splitWords(readFileSync(source, 'utf8')));
  for (const path of globSync(join(dirname(source), '*.*')).sort()) {
    const { words, errors } = await readWords(path);
    const missing = expected.difference(words);
    for (const error of errors) console.error(`${path}: ${error}`);
    if (program.opts().missing && missing.size > 0) console.error(`${path} lacks: ${[...missing].join(' ')}`);
    scores.push({ format: basename(path), total: expected.size, found: expected.size - missing.size, errors });
  }
}
parser.close();
if (scores.length === 0) program.error(`No folder of ${directory} has a source.txt.`);

const toPercent = (share: number): number => Math.floor(share * 10_000) / 100;
console.table(
  [...Map.groupBy(scores, ({ format }) => format)].map(([format, files]) => {
    const sum = (field: 'found' | 'total') => files.reduce((total, file) => total + file[field], 0);
    return {
      format,
      files: files.length,
      'with errors': files.filter(({ errors }) => errors.length > 0).length,
      words: sum('total'),
      'found (%)': toPercent(sum('found') / sum('total')),
      'worst file (%)': toPercent(Math.min(...files.map(({ found, total }) => found / total))),
    };
  }),
);
