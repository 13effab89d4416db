import { expect, test } from 'vitest';
import type { PlanInput } from '../../../../../src/contracts/remediation/plan.ts';
import { getApplication } from '../../../../../tools/score/faults/applications/registry.ts';
import type { Change } from '../../../../../tools/score/faults/change.ts';
import { answerQuestion } from '../../../../../tools/score/faults/responders/answers.ts';

const { manifests } = getApplication('shop');
const api = 'Deployment/api';
const container = 'spec template spec containers api';
const change = (object: string, path: string, value?: string | number): Change => ({
  object,
  path: path.split(' '),
  summary: '',
  ...(value !== undefined && { value }),
});
const ask = (description: string, name = 'value'): PlanInput => ({ name, description });
const removedKey = change('ConfigMap/api-settings', 'data TAX_PERCENT');
const wrongTag = change(api, `${container} image`, 'registry.example.com/shop/api:9');

test.each<[string, Change, string, PlanInput, string | undefined]>([
  ['a key of a ConfigMap that the workload reads', removedKey, api, ask('The value of TAX_PERCENT'), '20'],
  ['the same key on another workload', removedKey, 'Deployment/web', ask('The value of TAX_PERCENT'), undefined],
  ['another key', removedKey, api, ask('The value of DB_HOST'), undefined],
  [
    'a quoted value',
    change('ConfigMap/api-settings', 'data DB_HOST', 'db-v2'),
    api,
    ask('The address to use instead of db-v2'),
    'db',
  ],
  ['a quoted part of a value', wrongTag, api, ask('The text to use instead of api:9'), 'api:1.4.0'],
  ['a part that an LLM selected', wrongTag, api, ask('Enter the value. It replaces "9"'), '1.4.0'],
  ['a quoted part that is correct', wrongTag, api, ask('The text to use instead of shop'), undefined],
  [
    'the command line',
    change(api, `${container} args 3`, 'four'),
    api,
    ask('The full command line of container api'),
    "'python3' '-m' 'gunicorn' '--bind' '0.0.0.0:8000' '--threads' '4' 'api:app'",
  ],
  [
    'the number of a named port',
    change('Service/api', 'spec ports http targetPort', 80),
    'Service/api',
    { ...ask('The port that the pods listen on', 'targetPort'), type: 'integer' },
    '8000',
  ],
])('a question about %s', (_, fault, object, input, answer) => {
  expect(answerQuestion(manifests, fault, object, input)).toBe(answer);
});
