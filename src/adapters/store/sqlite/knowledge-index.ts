import { getLoadablePath } from 'sqlite-vec';
import { parseTrustedJson } from '../../../contracts/common/json.ts';
import { Chunk, getAudience, sharedAudience } from '../../../contracts/knowledge/document.ts';
import type { IndexFilter } from '../../../contracts/knowledge/search.ts';
import type { Embedding, IndexedChunk, KnowledgeIndex } from '../../../core/platform/ports/knowledge.ts';
import { getHeading, getQueryTerms, headingWeight, splitWords } from '../../../shared/knowledge/text.ts';
import { paginateChunks, parseChunkCursor, validateVector } from '../../shared/knowledge-index.ts';
import { type Database, openDatabase } from './database.ts';

// Each tenant has its own FTS5 table, `keywords_<tenant ID>`, and one vec0 table per model, `vectors_<model ID>`. A
// search therefore cannot read another tenant's rows or term statistics. Their row IDs are those of `chunks`.
const migrations = [
  `CREATE TABLE tenants (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE) STRICT;
  CREATE TABLE models (
    id INTEGER PRIMARY KEY, tenant INTEGER NOT NULL, name TEXT NOT NULL, dimensions INTEGER NOT NULL, UNIQUE (tenant, name)
  ) STRICT;
  CREATE TABLE chunks (
    rowid INTEGER PRIMARY KEY, tenant INTEGER NOT NULL, id TEXT NOT NULL, document TEXT NOT NULL,
    position INTEGER NOT NULL, type TEXT NOT NULL, source TEXT NOT NULL, metadata TEXT NOT NULL, model INTEGER,
    audience TEXT NOT NULL, body TEXT NOT NULL, UNIQUE (tenant, id)
  ) STRICT;
  CREATE INDEX chunks_in_order ON chunks (tenant, document, position, id, model);
  CREATE INDEX chunks_by_filter ON chunks (tenant, type, source, audience, metadata)`,
];

/** FTS5 scores every row that has any query term, so terms in more chunks than this are used only if the others find little. */
const commonTermChunks = 2000;
/** The limit of sqlite-vec. */
const maxDimensions = 8192;

type ChunkRow = { rowid: number; model: number | null; body: string };
type ModelRow = { id: number; dimensions: number };
type Match = { rowid: number; score: number };
type Query = Parameters<KnowledgeIndex['search']>[1];

/**
 * Creates a search index in its own SQLite file, which may be `:memory:`. The file is opened on first use, so a
 * damaged index cannot keep the server from starting.
 */
export function createSqliteKnowledgeIndex(path: string): KnowledgeIndex & { close(): void } {
  let database: Database | undefined;
  const open = (): Database => {
    database ??= openDatabase(path, migrations, { extension: getLoadablePath(), skipIntegrityCheck: true });
    return database;
  };
  return {
    async upsert(name, chunks) {
      const db = open();
      db.transaction(() => {
        const tenant = findTenant(db, name) ?? createTenant(db, name);
        const stored = chunks.map((item) => ({ chunk: item.chunk, ...writeChunk(db, tenant, item) }));
        // FTS5 flushes a segment whenever another table is written in between, so its rows go in together.
        for (const { chunk, rowid, isChanged } of stored) if (isChanged) writeKeywords(db, tenant, rowid, chunk);
      });
    },
    async remove(name, chunkIds) {
      const db = open();
      const tenant = findTenant(db, name);
      if (tenant === undefined) return;
      db.transaction(() => {
        for (const row of chunkIds.map((id) => findChunk(db, tenant, id))) {
          if (row === undefined) continue;
          removeVector(db, row);
          db.run(`DELETE FROM keywords_${tenant} WHERE rowid = ?`, BigInt(row.rowid));
          db.run('DELETE FROM chunks WHERE rowid = ?', row.rowid);
        }
      });
    },
    async list(name, query) {
      const db = open();
      const tenant = findTenant(db, name);
      return tenant === undefined ? { items: [] } : listChunks(db, tenant, query);
    },
    async search(name, query) {
      const db = open();
      const tenant = findTenant(db, name);
      if (tenant === undefined) return { keyword: [], vector: [] };
      const load = ({ rowid, score }: Match) =>
        db
          .all<ChunkRow>('SELECT rowid, model, body FROM chunks WHERE rowid = ?', rowid)
          .map((row) => ({ ...readChunk(db, row), score }));
      return {
        keyword: searchKeywords(db, tenant, query).flatMap(load),
        vector: searchVectors(db, tenant, query).flatMap(load),
      };
    },
    async countTerms(name, { terms }) {
      const db = open();
      const tenant = findTenant(db, name);
      const count = (from: string, value: string) =>
        tenant === undefined ? 0 : Number(db.first<{ n: number }>(`SELECT count(*) AS n FROM ${from}`, value)?.n);
      const table = `keywords_${tenant}`;
      return {
        total: count('chunks WHERE tenant = (SELECT id FROM tenants WHERE name = ?)', name),
        counts: new Map(terms.map((term) => [term, count(`${table} WHERE ${table} MATCH ?`, `"${term}"`)])),
      };
    },
    close: () => database?.close(),
  };
}

const findTenant = (db: Database, name: string) =>
  db.first<{ id: number }>('SELECT id FROM tenants WHERE name = ?', name)?.id;

const findModel = (db: Database, tenant: number, name: string) =>
  db.first<ModelRow>('SELECT id, dimensions FROM models WHERE tenant = ? AND name = ?', tenant, name);

const findChunk = (db: Database, tenant: number, id: string) =>
  db.first<ChunkRow>('SELECT rowid, model, body FROM chunks WHERE tenant = ? AND id = ?', tenant, id);

const getInsertedId = (db: Database) => Number(db.first<{ id: number }>('SELECT last_insert_rowid() AS id')?.id);

function createTenant(db: Database, name: string): number {
  db.run('INSERT INTO tenants (name) VALUES (?)', name);
  const id = getInsertedId(db);
  db.run(`CREATE VIRTUAL TABLE keywords_${id}
    USING fts5(heading, text, content = '', contentless_delete = 1, tokenize = 'porter unicode61')`);
  return id;
}

/** Returns the ID of an embedding's model. The first vector of a model determines its size. */
function registerModel(db: Database, tenant: number, embedding: Embedding): number {
  const known = findModel(db, tenant, embedding.model);
  const dimensions = known?.dimensions ?? Math.min(embedding.vector.length, maxDimensions);
  validateVector(embedding, dimensions);
  if (known !== undefined) return known.id;
  db.run('INSERT INTO models (tenant, name, dimensions) VALUES (?, ?, ?)', tenant, embedding.model, dimensions);
  const id = getInsertedId(db);
  db.run(
    `CREATE VIRTUAL TABLE vectors_${id} USING vec0(vector float[${dimensions}] distance_metric=cosine, chunk_size=256)`,
  );
  return id;
}

function writeChunk(db: Database, tenant: number, { chunk, embedding }: IndexedChunk) {
  const previous = findChunk(db, tenant, chunk.id);
  const model = embedding === undefined ? (previous?.model ?? null) : registerModel(db, tenant, embedding);
  const { id, type, source, metadata } = chunk.document;
  const body = JSON.stringify(chunk);
  db.run(
    `REPLACE INTO chunks (rowid, tenant, id, document, position, type, source, metadata, audience, model, body)
    VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
    previous?.rowid ?? null,
    tenant,
    chunk.id,
    id,
    chunk.position,
    type,
    source,
    JSON.stringify(metadata),
    getAudience(chunk.document),
    model,
    body,
  );
  // Virtual tables reject a JavaScript number, which is bound as a float.
  const rowid = BigInt(getInsertedId(db));
  if (embedding !== undefined) {
    if (previous !== undefined) removeVector(db, previous);
    db.run(`INSERT INTO vectors_${model} (rowid, vector) VALUES (?, ?)`, rowid, embedding.vector);
  }
  return { rowid, isChanged: body !== previous?.body };
}

function writeKeywords(db: Database, tenant: number, rowid: bigint, chunk: Chunk): void {
  const columns = [getHeading(chunk), chunk.text].map((text) => splitWords(text).join(' '));
  db.run(`REPLACE INTO keywords_${tenant} (rowid, heading, text) VALUES (?, ?, ?)`, rowid, ...columns);
}

function removeVector(db: Database, { rowid, model }: ChunkRow): void {
  if (model !== null) db.run(`DELETE FROM vectors_${model} WHERE rowid = ?`, BigInt(rowid));
}

function readChunk(db: Database, { rowid, model, body }: ChunkRow): IndexedChunk {
  const chunk = Chunk.parse(parseTrustedJson(body));
  if (model === null) return { chunk };
  const row = db.first<{ name: string; vector: Uint8Array }>(
    `SELECT (SELECT name FROM models WHERE id = ?) AS name, vector FROM vectors_${model} WHERE rowid = ?`,
    model,
    BigInt(rowid),
  );
  return { chunk, ...(row && { embedding: { model: row.name, vector: new Float32Array(row.vector.buffer) } }) };
}

function listChunks(db: Database, tenant: number, query: Parameters<KnowledgeIndex['list']>[1]) {
  const [document, position, id] = query.cursor === undefined ? ['', -1, ''] : parseChunkCursor(query.cursor);
  const excluded = query.notEmbeddedWith === undefined ? undefined : findModel(db, tenant, query.notEmbeddedWith);
  const range =
    query.document === undefined ? '(document, position, id) > (?, ?, ?)' : 'document = ? AND (position, id) > (?, ?)';
  const rows = db.all<ChunkRow>(
    `SELECT rowid, model, body FROM chunks WHERE tenant = ? AND ${range} AND model IS NOT ?
    ORDER BY document, position, id LIMIT CAST(? AS INTEGER)`,
    tenant,
    query.document ?? document,
    position,
    id,
    excluded?.id ?? -1,
    query.limit + 1,
  );
  return paginateChunks(
    rows.map((row) => readChunk(db, row)),
    query.limit,
  );
}

/** Returns the SQL condition that restricts `column` to the matching chunks, and its parameters. */
function buildFilter(column: string, tenant: number, { types, source, projects, metadata = {} }: IndexFilter = {}) {
  const conditions: [sql: string, ...values: string[]][] = [];
  if (types !== undefined) conditions.push(['type IN (SELECT value FROM json_each(?))', JSON.stringify(types)]);
  if (source !== undefined) conditions.push(['source = ?', source]);
  if (projects !== undefined)
    conditions.push(['audience IN (SELECT value FROM json_each(?))', JSON.stringify([sharedAudience, ...projects])]);
  for (const entry of Object.entries(metadata))
    conditions.push(['EXISTS (SELECT 1 FROM json_each(metadata) WHERE key = ? AND value = ?)', ...entry]);
  if (conditions.length === 0) return { sql: '', values: [] };
  return {
    sql: `AND ${column} IN (SELECT rowid FROM chunks WHERE tenant = ? AND ${conditions.map(([sql]) => sql).join(' AND ')})`,
    values: [tenant, ...conditions.flatMap(([, ...values]) => values)],
  };
}

function searchKeywords(db: Database, tenant: number, { text = '', filter, limit }: Query): Match[] {
  const table = `keywords_${tenant}`;
  const terms = getQueryTerms(text).map((term) => `"${term}"`);
  // The plus sign keeps SQLite from running the full-text query once per row of the filter.
  const { sql, values } = buildFilter('+rowid', tenant, filter);
  const match = (expression: string) =>
    db.all<Match>(
      `SELECT rowid, -bm25(${table}, ${headingWeight}, 1) AS score FROM ${table} WHERE ${table} MATCH ? ${sql}
      ORDER BY score DESC LIMIT CAST(? AS INTEGER)`,
      expression,
      ...values,
      limit,
    );
  const rare = terms.filter(
    (term) =>
      db.first(`SELECT 1 FROM ${table} WHERE ${table} MATCH ? LIMIT 1 OFFSET ?`, term, commonTermChunks) === undefined,
  );
  const matches = rare.length === 0 ? [] : match(rare.join(' OR '));
  return rare.length === terms.length || matches.length === limit ? matches : match(terms.join(' OR '));
}

function searchVectors(db: Database, tenant: number, { embedding, filter, limit }: Query): Match[] {
  const model = embedding && findModel(db, tenant, embedding.model);
  if (embedding === undefined || model === undefined) return [];
  validateVector(embedding, model.dimensions);
  const { sql, values } = buildFilter('rowid', tenant, filter);
  return db.all<Match>(
    `SELECT rowid, 1 - distance AS score FROM vectors_${model.id} WHERE vector MATCH ? AND k = ? ${sql} ORDER BY distance`,
    embedding.vector,
    BigInt(limit),
    ...values,
  );
}

/** Checks the integrity and schema version of an index that is not in use. It reads the whole file. */
export const checkKnowledgeIndex = (path: string): void =>
  openDatabase(path, migrations, { extension: getLoadablePath() }).close();
