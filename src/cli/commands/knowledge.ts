import { createWriteStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { posix } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import { Option } from 'commander';
import type * as z from 'zod';
import { formatIssues, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { DocumentType, isSampleDocument, type KnowledgeDocument } from '../../contracts/knowledge/document.ts';
import type { KnowledgeFile } from '../../contracts/knowledge/file.ts';
import { FileFormat } from '../../contracts/knowledge/format.ts';
import { type EmbeddingStatus, FileOptions } from '../../contracts/knowledge/ingestion.ts';
import { SearchRequest, type SearchResult } from '../../contracts/knowledge/search.ts';
import { addFiles, findFiles, type KnowledgeClient } from '../../runtime/local/knowledge-client.ts';
import type { RequestQuery } from '../../shared/api/client.ts';
import { getFileKey, mergeFiles } from '../../shared/knowledge/files.ts';
import { describeDefects, describeMisreadFiles } from '../../views/knowledge/files.ts';
import { withKnowledge } from '../client/knowledge.ts';
import { defineCommand } from '../define-command.ts';
import { collectValues } from '../options.ts';
import { printFileResults, printSearchResult } from '../output/knowledge.ts';
import {
  createProgressBar,
  printJson,
  printLine,
  printStderr,
  printTable,
  toPrintableJson,
} from '../output/terminal.ts';
import type { Session } from '../session.ts';

interface LabelOptions {
  type?: string;
  source?: string;
  project?: string;
  metadata?: string[];
}

type AddOptions = LabelOptions & { parser?: string; title?: string; keyColumn?: string; wait: boolean };

/** Table layout takes quadratic time. */
const maxTableRows = 1000;
const pageSize = 100;
/** Counting reads every document, so a larger removal is checked less often. One wait removes fewer than this many. */
const documentsPerWait = 400;

const typeOption = (description: string) => new Option('--type <type>', description).choices(DocumentType.options);
const noWaitOption = new Option('--no-wait', 'Return once keyword search works, without waiting for vectors');

/** The `knowledge` commands. */
export const knowledgeCommand = defineCommand({
  usage: 'knowledge',
  examples: ['knowledge add runbooks/', 'knowledge search "cart is OOMKilled"'],
  commands: [
    defineCommand({
      usage: 'add <paths...>',
      description: 'Add or update files and folders',
      options: [
        typeOption('Document type (default: detected)'),
        new Option('--parser <format>', 'File format (default: detected)').choices(FileFormat.options),
        new Option('--title <title>', 'Document title (default: detected)'),
        new Option('--source <name>', 'System that the files came from. It separates trackers that use the same keys'),
        new Option('--key-column <name>', "Column of a CSV file that has the tickets' keys (default: detected)"),
        new Option('--project <name>', 'Project that owns the documents (default: shared with all projects)'),
        new Option('--metadata <key=value>', 'Label to filter by (repeatable)').argParser(collectValues),
        noWaitOption,
      ],
      examples: [
        'knowledge add slack-export.zip jira.csv',
        'knowledge add runbooks/ --type runbook --metadata team=payments',
      ],
      run: ({ args, ...session }, options: AddOptions) => add(session, args.paths, options),
    }),
    defineCommand({
      usage: 'search [text...]',
      description: 'Search the knowledge base',
      options: [
        new Option('--top <n>', 'Maximum number of results, from 1 to 100').argParser(Number),
        new Option('--stdin', 'Read one query per line and print one JSON result per line'),
        typeOption('Only documents of this type'),
        new Option('--source <name>', 'Only documents from this system'),
        new Option('--metadata <key=value>', 'Only documents with this label (repeatable)').argParser(collectValues),
      ],
      examples: ['knowledge search "cart is OOMKilled" --top 3', 'knowledge search --stdin < queries.txt'],
      async run(
        { args: { text: words }, ...session },
        { top, stdin = false, type, source, metadata }: LabelOptions & { top?: number; stdin?: boolean },
      ) {
        if (stdin !== (words.length === 0))
          throw new MendgateError(
            'InvalidInput',
            'give either a query or --stdin',
            'Example: knowledge search "disk full"',
          );
        if (!SearchRequest.shape.limit.safeParse(top).success)
          throw new MendgateError('InvalidInput', '--top must be a whole number from 1 to 100', 'Example: --top 5');
        const filter = (type ?? source ?? metadata) && {
          types: type && [type],
          source,
          metadata: parseMetadata(metadata),
        };
        const options = parseOptions(SearchRequest.omit({ text: true }), { limit: top, filter });
        return withKnowledge<SearchResult | undefined>(session, 'read', (client) => {
          const search = (text: string) => client.call('search-knowledge', { body: { ...options, text } });
          return stdin ? searchEachLine(search) : search(words.join(' '));
        });
      },
      print: (result, { commandPrefix }) => printSearchResult(result, commandPrefix),
      toJson: (result) => ({ ...result, cursor: null }),
    }),
    defineCommand({
      usage: 'list',
      description: 'List documents',
      options: [
        typeOption('Only documents of this type'),
        new Option('--source <name>', 'Only documents from this system'),
      ],
      examples: ['knowledge list --type runbook'],
      async run(session, filter: RequestQuery<'list-knowledge-documents'>) {
        const items = await withKnowledge(session, 'read', async (client) => {
          await warnOfMisreadFiles(client, session);
          return listDocuments(client, filter);
        });
        items.sort((a, b) => a.path.localeCompare(b.path));
        return { items, cursor: null };
      },
      print({ items }) {
        if (items.length === 0) return printLine('No documents found.');
        printTable(
          ['ID', 'TYPE', 'CHUNKS', 'PATH', 'TITLE'],
          items
            .slice(0, maxTableRows)
            .map((item) => [item.id, item.type, String(item.chunkCount), item.path, item.title]),
        );
        if (items.length > maxTableRows)
          printStderr(`Showing ${maxTableRows} of ${items.length} documents. Use --type, --source or --format json.`);
      },
    }),
    defineCommand({
      usage: 'files',
      description: 'List the files that were added, and say which ones an earlier version may have misread',
      examples: ['knowledge files'],
      run: async (session) => ({ items: await withKnowledge(session, 'read', listFiles), cursor: null }),
      print({ items }) {
        if (items.length === 0) return printLine('No files found.');
        printTable(
          ['PATH', 'PROJECT', 'DOCUMENTS', 'NOTE'],
          items
            .toSorted((a, b) => b.defects.length - a.defects.length)
            .slice(0, maxTableRows)
            .map((file) => [file.path, file.project ?? '', String(file.documents), describeDefects(file)]),
        );
        if (items.length > maxTableRows)
          printStderr(`Showing ${maxTableRows} of ${items.length} files. Use --format json.`);
        const notice = describeMisreadFiles(items);
        if (notice !== undefined) printStderr(notice);
      },
    }),
    defineCommand({
      usage: 'remove <documents...>',
      description: 'Remove documents by ID, file or folder. A ticket stays while another file has it',
      examples: ['knowledge remove runbooks/cart.md', 'knowledge remove examples/knowledge'],
      run: ({ args: { documents: names }, ...session }) =>
        withKnowledge(session, 'write', async (client) => {
          const items = await remove(client, names, session.commandPrefix);
          if (session.format === 'table') {
            for (const { path } of items.slice(0, maxTableRows)) printLine(`removed  ${path}`);
            if (items.length > maxTableRows) printLine(`and ${items.length - maxTableRows} more documents`);
            if (items.length === 0)
              printLine('Removed the file. Its tickets stay, because other files also have them.');
          }
          return session.format === 'json' ? { items, cursor: null } : undefined;
        }),
    }),
    defineCommand({
      usage: 'export [file]',
      description: 'Write all documents, chunks and vectors as JSON Lines (default: to stdout)',
      examples: ['knowledge export knowledge.jsonl'],
      async run({ args: { file }, ...session }) {
        let documents = 0;
        await withKnowledge(session, 'read', (client) => {
          async function* readLines() {
            for (const document of await listDocuments(client)) {
              if (isSampleDocument(document)) continue;
              const chunks = await client.listAll('list-knowledge-chunks', {
                params: { document: document.id },
                query: { include: 'embeddings', limit: pageSize },
              });
              if (chunks.length !== document.chunkCount)
                throw new MendgateError(
                  'Conflict',
                  `${document.path} is not fully indexed`,
                  'Retry when its ingestion has finished, or add it again.',
                );
              documents += 1;
              yield `${toPrintableJson({ document, chunks })}\n`;
            }
          }
          return file === undefined
            ? pipeline(readLines, process.stdout, { end: false })
            : replaceFile(file, readLines());
        });
        return file === undefined ? undefined : { file, documents };
      },
      print: ({ documents }, { args: { file } }) => printLine(`Exported ${documents} documents to ${file}.`),
    }),
    defineCommand({
      usage: 'import <files...>',
      description: 'Import the output of `knowledge export`',
      options: [noWaitOption],
      examples: ['knowledge import knowledge.jsonl'],
      run: ({ args, ...session }, { wait }: AddOptions) => add(session, args.files, { parser: 'export', wait }),
    }),
    defineCommand({
      usage: 'embed',
      description: 'Compute missing vectors, for example after changing the embedding model',
      examples: ['knowledge embed'],
      async run(session) {
        const state = await withKnowledge(session, 'write', async (client) => {
          await client.call('start-knowledge-embeddings');
          return waitForEmbeddings(client);
        });
        if (state.status === 'failed')
          throw new MendgateError(
            'Unavailable',
            `embedding failed: ${state.error}`,
            'Run the command again to continue.',
          );
        return state;
      },
      print: (state) =>
        printLine(
          state.status === 'disabled'
            ? 'Embeddings are turned off. Search uses keywords only.'
            : `All chunks have vectors of ${state.model} (${state.embedded} new).`,
        ),
    }),
  ],
});

function parseOptions<T>(schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value);
  if (!parsed.success)
    throw new MendgateError('InvalidInput', formatIssues(parsed.error), 'See --help for the options.');
  return parsed.data;
}

function parseMetadata(pairs: readonly string[] | undefined): Record<string, string> | undefined {
  const entries = pairs?.map((pair) => {
    const [key, ...value] = pair.split('=');
    if (value.length === 0)
      throw new MendgateError('InvalidInput', `--metadata ${pair} has no value`, 'Example: --metadata team=payments');
    return [key, value.join('=')];
  });
  return entries && Object.fromEntries(entries);
}

/** Prints each file before it waits for the vectors, so the result is returned only for `--format json`. */
async function add(session: Session, paths: string[], { parser, wait, metadata, ...labels }: AddOptions) {
  const options = parseOptions(FileOptions.omit({ path: true }), {
    ...labels,
    format: parser,
    metadata: parseMetadata(metadata),
  });
  const files = await findFiles(paths);
  if (files.length === 0)
    throw new MendgateError(
      'InvalidInput',
      `no files found in ${paths.join(', ')}`,
      'Hidden files and links are added only if you name them.',
    );
  return withKnowledge(session, 'write', async (client) => {
    const bar = createProgressBar();
    const items = await addFiles(client, files, options, bar.show).finally(bar.end);
    if (items.some((item) => item.errorCount > 0)) process.exitCode = 1;
    if (session.format === 'table') printFileResults(items);
    await warnOfMisreadFiles(client, session);
    const embeddings = wait ? await waitForEmbeddings(client) : await client.call('get-knowledge-embeddings');
    if (embeddings.status === 'failed')
      printStderr(
        `Warning: ${embeddings.error}\nKeyword search works. Run \`${session.commandPrefix} knowledge embed\` to retry the vectors.`,
      );
    return session.format === 'json' ? { items, cursor: null, embeddings } : undefined;
  });
}

async function waitForEmbeddings(client: KnowledgeClient): Promise<EmbeddingStatus> {
  let reported = 0;
  let state = await client.call('get-knowledge-embeddings');
  while (state.status === 'running') {
    if (state.embedded !== reported) printStderr(`Embedded ${state.embedded} chunks with ${state.model}...`);
    reported = state.embedded;
    await client.wait('embedding');
    state = await client.call('get-knowledge-embeddings');
  }
  return state;
}

async function searchEachLine(search: (text: string) => Promise<SearchResult>): Promise<undefined> {
  for await (const line of createInterface({ input: process.stdin, crlfDelay: Number.POSITIVE_INFINITY })) {
    // A blank or overlong query also gets a result, so that output lines match input lines.
    const { error } = SearchRequest.safeParse({ text: line });
    const result: SearchResult = error
      ? { status: 'no_match', items: [], warnings: [formatIssues(error)] }
      : await search(line);
    printJson({ ...result, cursor: null }, 0);
  }
}

const listDocuments = (client: KnowledgeClient, filter: RequestQuery<'list-knowledge-documents'> = {}) =>
  client.listAll('list-knowledge-documents', { query: { ...filter, limit: pageSize } });

const listFiles = async (client: KnowledgeClient) => mergeFiles(await client.listAll('list-knowledge-files', {}));

async function warnOfMisreadFiles(client: KnowledgeClient, { commandPrefix }: Session): Promise<void> {
  const notice = describeMisreadFiles(await listFiles(client));
  if (notice !== undefined) printStderr(`Warning: ${notice} For details, run \`${commandPrefix} knowledge files\`.`);
}

/** Whether a name is an ID or a path, or the file or folder that contains the path. */
function isSelectedBy({ id, path }: { id?: string; path: string }, name: string): boolean {
  const parent = posix.normalize(name).replace(/(?<=.)\/$/, '');
  return id === name || path === name || `${path}/`.startsWith(`${parent}/`) || path.startsWith(`${parent}#`);
}

/** Removes the files that the names select, and the documents that the other names select. Returns what is gone. */
async function remove(client: KnowledgeClient, names: string[], commandPrefix: string): Promise<KnowledgeDocument[]> {
  const files = (await listFiles(client)).filter((file) => names.some((name) => isSelectedBy(file, name)));
  const otherNames = names.filter((name) => !files.some((file) => isSelectedBy(file, name)));
  const before = await listDocuments(client);
  const documents = before.filter((document) => otherNames.some((name) => isSelectedBy(document, name)));
  const unknown = otherNames.find((name) => !documents.some((document) => isSelectedBy(document, name)));
  if (unknown !== undefined)
    throw new MendgateError(
      'NotFound',
      `no document matches ${unknown}`,
      `Nothing was removed. Use an ID or path from \`${commandPrefix} knowledge list\`.`,
    );
  // Removing or listing a file reads every document, so a file that is one document is removed by its ID.
  const byPath = new Map(before.map((document) => [getFileKey(document), document]));
  const findPage = (file: KnowledgeFile) => (file.documents === 1 ? byPath.get(getFileKey(file)) : undefined);
  const single = new Set([...documents, ...files.flatMap((file) => findPage(file) ?? [])]);
  const others = files.filter((file) => findPage(file) === undefined);
  for (const { id } of single) await client.call('remove-knowledge-document', { params: { document: id } });
  for (const { id, path } of single) await waitForRemoval(client, path, () => countDocument(client, id));
  for (const { path, project } of others) await client.call('remove-knowledge-file', { body: { path, project } });
  const keys = new Set(others.map(getFileKey));
  await waitForRemoval(client, names.join(', '), async () =>
    (await listFiles(client)).reduce((sum, file) => sum + (keys.has(getFileKey(file)) ? file.documents : 0), 0),
  );
  const remaining = new Set((await listDocuments(client)).map(({ id }) => id));
  return before.filter(({ id }) => !remaining.has(id));
}

async function countDocument(client: KnowledgeClient, id: string): Promise<number> {
  try {
    await client.call('get-knowledge-document', { params: { document: id } });
    return 1;
  } catch (error) {
    if (toMendgateError(error).code === 'NotFound') return 0;
    throw error;
  }
}

/** Waits until no document is left. It gives up after five minutes without progress. */
async function waitForRemoval(client: KnowledgeClient, name: string, count: () => Promise<number>): Promise<void> {
  let timeout = AbortSignal.timeout(300_000);
  for (let left = await count(); left > 0;) {
    if (timeout.aborted)
      throw new MendgateError('Unavailable', `${name} has not been removed yet`, 'Check the server log, then retry.');
    for (let waited = 0; waited < left; waited += documentsPerWait) await client.wait('ingestion');
    const previous = left;
    left = await count();
    if (left < previous) timeout = AbortSignal.timeout(300_000);
  }
}

/** A failed export leaves the previous one intact. */
async function replaceFile(file: string, lines: AsyncIterable<string>): Promise<void> {
  const partial = `${file}.partial`;
  try {
    await pipeline(lines, createWriteStream(partial, { mode: 0o600 }));
    await rename(partial, file);
  } catch (error) {
    await rm(partial, { force: true });
    if (error instanceof MendgateError) throw error;
    throw new MendgateError('InvalidInput', `cannot write ${file}: ${String(error)}`, 'Choose another location.');
  }
}
