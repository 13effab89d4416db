import { expect, test } from 'vitest';
import { parseRunbook } from '../../../../../src/core/planning/runbooks/parse.ts';

const findProblems = (step: string) =>
  parseRunbook(`name: pause\ntitle: Pause\nrisk: medium\nsteps:\n  - name: Pause\n    connection: prod\n    ${step}\n`)
    .problems;

test.each([
  'http: { method: POST, url: /pause, headers: { authorization: Bearer plum7tree4ever } }',
  'http: { method: POST, url: "/queues/${{ params.queue }}?api_key=plum7tree4ever" }',
  'run: mysql -uroot -pplum7tree4ever -e "select 1"',
  'run: uptime # password: plum7tree4ever',
])('refuses the literal credential in %s, without repeating it', (step) => {
  const problems = findProblems(step);
  expect(problems).toMatchObject([{ severity: 'error', message: expect.stringContaining('contains a credential') }]);
  expect(JSON.stringify(problems)).not.toContain('plum7');
});

test.each([
  'http: { method: POST, url: /pause, headers: { authorization: "Bearer ${{ params.lease }}" } }',
  'run: mysql -uroot -p"$MYSQL_PASSWORD" -e "select 1"',
])('accepts the reference in %s', (step) => expect(findProblems(step)).toEqual([]));
