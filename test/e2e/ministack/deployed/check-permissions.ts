// The emulator serves requests that IAM would deny. After each test file, fail if it has recorded any.
import { afterAll, expect, inject } from 'vitest';
import { type IamResult, readIamResults } from '../iam-results.ts';
import { sitePrefix } from './llm-faults.ts';

/** permissions.test.ts provokes denials. */
const isIntended = ({ caller }: IamResult): boolean => caller === 'intruder';

/** AWS authorizes these against the service and the log group's streams. The emulator names the cluster and the bare group. */
const hasWrongResource = ({ action, resource }: IamResult): boolean =>
  (action === 'ecs:UpdateService' && resource.includes(`:cluster/${sitePrefix}`)) ||
  (action === 'logs:FilterLogEvents' && resource.includes(`:log-group:/ecs/${sitePrefix}`));

afterAll(() => {
  const denied = readIamResults(inject('deployed').emulator).filter(
    (result) => !result.allowed && !isIntended(result) && !hasWrongResource(result),
  );
  expect(denied, 'IAM would deny these requests; see lib/lambda/function-specs.ts').toEqual([]);
});
