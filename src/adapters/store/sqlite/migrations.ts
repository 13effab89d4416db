/**
 * Schema migrations in order. Migration n runs once and sets `user_version` to n. Never edit a released migration; add
 * a new one.
 */
export const migrations: readonly string[] = [
  // Tables keep their rowid despite text keys. Items can reach 300 KB, and SQLite recommends WITHOUT ROWID only for
  // small rows.
  `CREATE TABLE records (
     pk TEXT NOT NULL, sk TEXT NOT NULL, type TEXT NOT NULL, v INTEGER NOT NULL, rev INTEGER NOT NULL,
     list TEXT, sort_order TEXT, body TEXT NOT NULL,
     PRIMARY KEY (pk, sk)
   ) STRICT;
   CREATE INDEX records_by_list ON records (list, sort_order, pk, sk) WHERE list IS NOT NULL;

   CREATE TABLE changes (seq INTEGER PRIMARY KEY AUTOINCREMENT, item TEXT NOT NULL) STRICT;
   CREATE TABLE change_consumers (name TEXT PRIMARY KEY, seq INTEGER NOT NULL) STRICT;

   CREATE TABLE objects (sha256 TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
   CREATE TABLE report_files (key TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT;

   CREATE TABLE messages (
     id INTEGER PRIMARY KEY AUTOINCREMENT, queue TEXT NOT NULL, body TEXT NOT NULL, receive_count INTEGER NOT NULL,
     sent_at TEXT NOT NULL, visible_at TEXT NOT NULL
   ) STRICT;
   CREATE INDEX messages_by_visibility ON messages (queue, visible_at, id);
   CREATE TABLE dead_letters (
     id INTEGER PRIMARY KEY, queue TEXT NOT NULL, body TEXT NOT NULL, receive_count INTEGER NOT NULL,
     sent_at TEXT NOT NULL, failed_at TEXT NOT NULL, reason TEXT NOT NULL
   ) STRICT;
   CREATE INDEX dead_letters_by_queue ON dead_letters (queue, id);

   CREATE TABLE executions (
     id TEXT PRIMARY KEY, revision INTEGER NOT NULL, running INTEGER NOT NULL, runnable INTEGER NOT NULL,
     started_at TEXT NOT NULL, wake_at TEXT, token TEXT, row TEXT NOT NULL
   ) STRICT;
   CREATE INDEX executions_runnable ON executions (started_at, id) WHERE runnable = 1;
   CREATE INDEX executions_by_wake ON executions (wake_at) WHERE running = 1 AND wake_at IS NOT NULL;
   CREATE INDEX executions_by_token ON executions (token) WHERE token IS NOT NULL;
   CREATE INDEX executions_ended ON executions (row ->> 'executionInput' ->> 'tenant', started_at) WHERE running = 0;

   CREATE TABLE metric_totals (
     name TEXT NOT NULL, labels TEXT NOT NULL, bucket INTEGER NOT NULL, count INTEGER NOT NULL, sum REAL NOT NULL,
     PRIMARY KEY (name, labels, bucket)
   ) STRICT;
   CREATE TABLE clock (id INTEGER PRIMARY KEY, ms INTEGER NOT NULL) STRICT;`,
];
