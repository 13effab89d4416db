import { expect, test } from 'vitest';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import type { NoteSubject } from '../../../../src/contracts/notes/note.ts';
import { deriveNoteId, isAbout } from '../../../../src/core/notes/subjects.ts';

const shop = { cluster: 'prod', namespace: 'shop' };
const search = { ...shop, workload: 'search' };
const inShop = (kind: string, name: string): Resource => ({ kind, namespace: 'shop', name });
const orders = { arn: 'arn:aws:lambda:eu-west-1:123456789012:function:orders' };
const lambda = { kind: 'AWS::Lambda::Function', name: 'orders' };
const ecs = { arn: 'arn:aws:ecs:eu-west-1:123456789012:service/main/api' };

test.for<[NoteSubject, Resource, boolean]>([
  [search, inShop('StatefulSet', 'search'), true],
  [search, inShop('Application', 'search'), true],
  [search, inShop('Pod', 'search-7d9c6b5f4-x2x8k'), true],
  [search, inShop('Pod', 'search-0'), true],
  [search, inShop('Job', 'search-29012345'), true],
  [search, inShop('Pod', 'search-indexer-7d9c6b5f4-x2x8k'), false],
  [search, { kind: 'Deployment', namespace: 'other', name: 'search' }, false],
  [{ ...search, cluster: 'staging' }, inShop('Deployment', 'search'), false],
  [{ ...shop, workload: 'shop' }, { kind: 'Namespace', name: 'shop' }, false],
  [shop, inShop('ConfigMap', 'flags'), true],
  [shop, { kind: 'Namespace', name: 'shop' }, true],
  [shop, { kind: 'Node', name: 'shop' }, false],
  [shop, { kind: 'AWS::ECS::Service', namespace: 'shop', name: 'api' }, false],
  [orders, { ...lambda, region: 'eu-west-1', account: '123456789012' }, true],
  [orders, lambda, true],
  [orders, { ...lambda, region: 'us-east-1' }, false],
  [orders, { ...lambda, kind: 'AWS::SQS::Queue' }, false],
  [ecs, { kind: 'AWS::ECS::Service', namespace: 'main', name: 'api' }, true],
  [ecs, { kind: 'AWS::ECS::Service', namespace: 'test', name: 'api' }, false],
  [{ service: 'search' }, { kind: 'Application', name: 'search' }, true],
  [{ service: 'search' }, inShop('Application', 'search'), false],
])('a note on %j is about %j: %s', ([subject, resource, expected]) => {
  expect(isAbout(subject, 'prod', resource)).toBe(expected);
});

test('a function and its alias share one note', () => {
  expect(deriveNoteId({ arn: `${orders.arn}:live` })).toBe(deriveNoteId(orders));
});
