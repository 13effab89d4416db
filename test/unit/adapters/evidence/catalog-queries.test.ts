import { expect, test } from 'vitest';
import { createEvidenceClient } from '../../../../src/adapters/evidence/client.ts';
import { parseStoredConfig } from '../../../../src/adapters/evidence/setup.ts';
import { signalBudget } from '../../../../src/core/diagnosis/collect/run-queries.ts';

/** The source has no credential, so a query that is allowed fails before it connects. */
const query = (type: string, sql: string) =>
  createEvidenceClient(type, parseStoredConfig({ type, host: '127.0.0.1' })).queryCatalog?.({
    sql,
    budget: signalBudget,
  });

const doubled = Array.from({ length: 9 }, (_, n) => `t${n + 1} AS (SELECT 1 FROM t${n} a, t${n} b)`);

test.each<[string, string, RegExp]>([
  ['postgres', '', /Write one SELECT/],
  ['postgres', 'SHOW archive_command', /Only SELECT .* pg_settings/],
  ['postgres', 'SELECT 1; SELECT 2', /one statement/],
  ['postgres', `SELECT '${'a'.repeat(3000)}'`, /3000 characters/],
  ['postgres', 'SELECT 1 INTO copy', /intoClause/],
  ['postgres', 'SELECT 1 FROM pg_class FOR UPDATE', /lockingClause/],
  ['postgres', 'SELECT 1 UNION SELECT 1 FROM pg_class FOR UPDATE', /lockingClause/],
  ['postgres', 'TABLE pg_shadow', /pg_shadow cannot be read.* pg_roles/],
  ['postgres', 'SELECT 1 FROM public.pg_class', /cannot be read/],
  ['postgres', 'SELECT 1 FROM constructor', /cannot be read/],
  ['postgres', 'WITH orders AS (SELECT * FROM orders) SELECT * FROM orders', /orders cannot be read/],
  ['postgres', 'SELECT 1 ORDER BY (SELECT card FROM orders)', /orders cannot be read/],
  ['postgres', 'SELECT attmissingval FROM pg_attribute', /pg_attribute has attrelid/],
  ['postgres', 'SELECT attname, attmissingval FROM pg_attribute ORDER BY 2', /attmissingval is not allowed/],
  ['postgres', 'SELECT count(*), attmissingval FROM pg_attribute GROUP BY 2', /attmissingval is not allowed/],
  ['postgres', "SELECT 1 FROM pg_index WHERE pg_get_expr(indpred, indrelid) LIKE 'a%'", /indpred is masked/],
  ['postgres', 'SELECT a FROM pg_attribute a', /column a is not allowed/],
  ['postgres', 'SELECT count(a.*) FROM pg_attribute a', /column a\. is not allowed/],
  ['postgres', 'SELECT 1 FROM pg_attribute a (b, c)', /column aliases/],
  ['postgres', 'SELECT 1 FROM pg_proc a NATURAL JOIN pg_proc b', /isNatural/],
  ['postgres', 'SELECT n.pg_sleep, 1 AS pg_sleep FROM unnest(ARRAY[60]) n', /n\.pg_sleep is not allowed/],
  ['postgres', 'SELECT (60).pg_sleep', /A_Indirection/],
  ['postgres', 'SELECT * FROM pg_sleep(60)', /not allowed in FROM/],
  ['postgres', "SELECT pg_read_file('a')", /function pg_read_file .* pg_get_triggerdef/],
  ['postgres', "SELECT query_to_xml('TABLE orders', true, true, '')", /function query_to_xml/],
  ['postgres', 'SELECT pg_advisory_lock(1)', /function pg_advisory_lock/],
  ['postgres', "SELECT public.lower('a')", /function public.lower/],
  ['postgres', 'SELECT 1 OPERATOR(public.+) 1', /operator public.\+/],
  ['postgres', 'SELECT 1 ORDER BY 1 USING OPERATOR(public.<)', /useOp/],
  ['postgres', "SELECT 'a'::public.checked", /type public.checked/],
  ['postgres', 'WITH RECURSIVE n AS (SELECT 1 UNION ALL SELECT 1 FROM n) TABLE n', /RECURSIVE/],
  ['postgres', `WITH t0 AS (SELECT 1), ${doubled} TABLE t9`, /12 relations/],
  ['postgres', "SELECT string_agg(a.attname, '') FROM pg_attribute a, pg_attribute b", /function string_agg/],
  ['postgres', "SELECT 'a' ~ '((a{200}){200}){200}'", /regular expression/],
  ['postgres', "SELECT 1 FROM pg_proc WHERE prosrc LIKE '%password=a%'", /prosrc is masked/],
  ['postgres', 'SELECT upper(code) FROM (SELECT pg_get_functiondef(oid) AS code FROM pg_proc) p', /code is masked/],
  ['postgres', "SELECT 'a' AS b UNION SELECT query FROM pg_stat_activity ORDER BY 1", /b is masked/],
  ['postgres', "SELECT 'a' IN (SELECT query FROM pg_stat_activity)", /query is masked/],
  ['postgres', 'SELECT query::int FROM pg_stat_activity', /query is masked/],
  ['postgres', "SELECT prosrc FROM pg_proc INTERSECT SELECT 'a'", /prosrc is masked/],
  ['postgres', "SELECT 'a' AS b UNION SELECT prosrc FROM pg_proc UNION ALL SELECT 'c'", /b is masked/],
  ['postgres', "SELECT DISTINCT * FROM (SELECT prosrc FROM pg_proc UNION ALL SELECT 'a') p", /prosrc is masked/],
  ['postgres', "SELECT replace(n, '0', n) FROM (SELECT '1e131071'::numeric::text AS n) a", /replace inserts/],
  ['postgres', "SELECT '{1e131071}'::numeric[]", /array of decimals/],
  ['postgres', "SELECT ARRAY[1.5, '1e131071']", /A_ArrayExpr/],
  ['postgres', `SELECT 1 IN (${Array(300).fill(1)})`, /300 columns, constants/],
  ['mysql', 'SHOW TRIGGERS', /information_schema.triggers/],
  ['mysql', "SELECT 1 INTO OUTFILE 'a'", /syntax error/],
  ['mysql', 'SELECT @@report_password', /operator @@/],
  ['mysql', "SELECT load_file('a')", /function load_file/],
  ['mysql', "SELECT get_lock('a', 60)", /function get_lock/],
  ['mysql', 'SELECT benchmark(1000000000, 1)', /function benchmark/],
  ['mysql', 'SELECT * FROM mysql.global_priv', /cannot be read/],
  ['mysql', 'SELECT `password` FROM mysql.user', /user has user, host/],
])('%s refuses %s', async (type, sql, reason) => {
  expect(await query(type, sql)).toEqual({ is: 'refused', reason: expect.stringMatching(reason) });
});
