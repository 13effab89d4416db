import type { DatabaseActivity, DatabaseSession } from '../../../src/contracts/diagnosis/databases.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { app, object } from './network.ts';
import { container, owner, pod, service, template } from './objects.ts';

/** The pod address of each workload in `databaseClients`. */
export const addresses = { web: '127.0.0.11', report: '127.0.0.12', pooler: '127.0.0.13', db: '127.0.0.14' };

const withAddress = (name: keyof typeof addresses, objects: KubeObject[]): KubeObject[] =>
  objects.map((item) =>
    item.kind === 'Pod' ? { ...item, status: { ...(item.status as object), podIP: addresses[name] } } : item,
  );

/** `web` uses `db` through `pooler`, and an external database. The Job `report` is not on its path. */
export const databaseClients: KubeObject[] = [
  ...withAddress('web', app('web', { env: { DB_HOST: 'pooler:5432', LEGACY_URL: 'mysql://old.rds.example.com/a' } })),
  ...withAddress('pooler', app('pooler', { env: { UPSTREAM: 'postgres://db:5432/shop' } })),
  ...withAddress('db', app('db')),
  ...['pooler', 'db'].map((name) => service(name, name, { ports: [{ port: 5432 }] })),
  object('Job', 'report', { spec: { template: template('report', [container()]) } }),
  ...withAddress('report', [pod('report-x1', { owner: owner('Job', 'report'), ready: true })]),
];

/** The workloads behind an alert on `web`. */
export const databasePath = databaseClients.filter(({ kind }) => kind === 'Deployment');

/** A server with 100 connections. */
export const activity = (sessions: DatabaseSession[], rest: object = {}): DatabaseActivity => ({
  is: 'read',
  limits: [{ max: 100, used: 10 }],
  clients: [],
  sessions,
  omittedSessions: 0,
  ...rest,
});
