import { expect, test } from 'vitest';
import { AwsActionResources, buildExecutorPolicy } from '../../../src/shared/aws/permissions.ts';

const service = 'arn:aws:ecs:eu-west-1:111122223333:service/prod/*';
const family = 'arn:aws:ecs:eu-west-1:111122223333:task-definition/Shop*';
const toRole = (name: string) => `arn:aws:iam::111122223333:role/${name}`;
const listWrites = (...arns: string[]) =>
  buildExecutorPolicy(AwsActionResources.parse({ 'ecs.roll-back': arns })).Statement.slice(1);

test.for(['task', 'Shop-*', 'Prod-Shop-*', 'shop/*', 'teams/shop/*'])('role/%s is passed only to ECS tasks', (name) => {
  expect(listWrites(service, toRole(name))).toEqual([
    { Effect: 'Allow', Action: ['ecs:UpdateService'], Resource: [service] },
    {
      ...{ Effect: 'Allow', Action: ['iam:PassRole'], Resource: [toRole(name)] },
      Condition: { StringEquals: { 'iam:PassedToService': ['ecs-tasks.amazonaws.com'] } },
    },
  ]);
});

test.for(['*', '/*', '//*', '-*', 'S*', 'Shop*', '*-*', '*/*', '??-*', '*Shop-*', 'Shop-*-task'])(
  'role/%s is refused',
  (name) => {
    expect(() => listWrites(service, toRole(name))).toThrow('role/STACK-*');
  },
);

test.for([
  'arn:aws:iam:*:111122223333:role/*',
  'arn:aws:iam:eu-west-1:111122223333:role/*',
  'arn:aws:iam:*:111122223333:*',
])('a Region does not make %s acceptable', (arn) => {
  expect(() => listWrites(service, arn)).toThrow('role/STACK-*');
});

test('a copy can be registered and tagged only in the listed families', () => {
  expect(listWrites(service, family)).toMatchObject([
    { Action: ['ecs:UpdateService'], Resource: [service] },
    { Action: ['ecs:RegisterTaskDefinition'], Resource: [family] },
    {
      Action: ['ecs:TagResource'],
      Resource: [family],
      Condition: { StringEquals: { 'ecs:CreateAction': ['RegisterTaskDefinition'] } },
    },
  ]);
  expect(() => listWrites(family, toRole('Shop-*'))).toThrow('also needs its services');
});
