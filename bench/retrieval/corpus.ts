import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { parse } from 'yaml';
import * as z from 'zod';
import { readDefaultConfig } from '../../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../src/adapters/store/sqlite/store.ts';
import type { Chunk } from '../../src/contracts/knowledge/document.ts';
import type { KnowledgeSettings } from '../../src/contracts/knowledge/settings.ts';
import { chunkSections } from '../../src/core/knowledge/chunking.ts';
import { parseFile } from '../../src/core/knowledge/formats/parse-file.ts';
import { createSettingsReader } from '../../src/core/platform/store/settings.ts';
import { root } from '../support/server.ts';

const read = (path: string) => readFileSync(join(root, path), 'utf8');
const configFolder = join(root, 'layers', 'default-config');
const { config } = readDefaultConfig(configFolder, configFolder);

/** Creates a settings port with changes to the default `knowledge` settings. */
export const createSettings = (changes: Partial<KnowledgeSettings> = {}) =>
  createSettingsReader(createSqliteStore(openDatabase(':memory:')), {
    ...config,
    knowledge: { ...config.knowledge, ...changes },
  });

/** Reads the labeled queries. */
export function loadQueries(): { text: string; answers: string[] }[] {
  return z
    .array(z.object({ answers: z.array(z.string()), queries: z.array(z.string()) }))
    .parse(parse(read('bench/retrieval/queries.yaml')))
    .flatMap(({ answers, queries }) => queries.map((text) => ({ text, answers })));
}

/** Chunks the sample corpus, a set of runbooks that are easy to confuse, and some guides as longer documents. */
export async function loadChunks(chunking = config.knowledge.chunking): Promise<Chunk[]> {
  const patterns = [
    'examples/knowledge/**/*.*',
    'docs/guides/{approvals,aws-alarms,channels,configure-policy,connect-alert-sources,self-host,verify-audit-log}.md',
  ];
  const files = [
    ...globSync(patterns, { cwd: root })
      .sort()
      .map((path) => ({ path, text: read(path) })),
    ...read('bench/retrieval/runbooks.md')
      .split(/^(?=# )/m)
      .map((text) => ({ path: `${/\w+/.exec(text)}.md`, text })),
  ];
  return chunkFiles(files, chunking);
}

/** Parses and chunks files as ingestion does. */
export async function chunkFiles(
  files: readonly { path: string; text: string }[],
  chunking = config.knowledge.chunking,
): Promise<Chunk[]> {
  const chunks: Chunk[] = [];
  for (const file of files)
    for await (const parsed of parseFile({ path: file.path }, Readable.from([Buffer.from(file.text)]))) {
      if (parsed.kind === 'error') throw new Error(`${parsed.path}: ${parsed.message}`);
      const { title, path, type, source, metadata } = parsed;
      const document = { id: String(chunks.length), title, path, type, source, metadata };
      for (const [position, section] of chunkSections(parsed.sections, chunking).entries())
        chunks.push({ id: String(chunks.length), document, position, ...section });
    }
  return chunks;
}
