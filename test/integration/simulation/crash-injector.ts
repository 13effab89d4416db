import type { Cluster } from '../../../src/core/platform/ports/cluster.ts';
import type { Ports } from '../../../src/core/platform/ports/ports.ts';

/**
 * Simulates a process crash. Afterwards, the current port call and all later ones never settle, so no `catch` or
 * `finally` block runs.
 */
export interface CrashInjector {
  readonly crashed: boolean;
  readonly whenCrashed: Promise<void>;
  crash(): void;
  /** Schedules a crash before or after the n-th write from now. */
  crashAt(write: number, when: 'before' | 'after'): void;
  wrapPorts(ports: Ports): Ports;
}

type Targets = Ports & { cluster: Cluster };
type PortCall = { [Name in keyof Targets]: `${Name}.${keyof Targets[Name] & string}` }[keyof Targets];

/** Port calls with external side effects. A crash can be injected at any of them. */
const writes: ReadonlySet<string> = new Set<PortCall>([
  'store.write',
  'objects.put',
  'alerts.send',
  'workflows.start',
  'workflows.succeed',
  'email.send',
  'cluster.patch',
  'cluster.create',
  'cluster.delete',
  'cluster.evict',
  'websockets.push',
]);

export function createCrashInjector(): CrashInjector {
  let crashed = false;
  let writeCount = 0;
  let planned: { write: number; when: 'before' | 'after' } | undefined;
  const { promise: whenCrashed, resolve } = Promise.withResolvers<void>();
  const crash = () => {
    crashed = true;
    resolve();
  };
  const never = new Promise<never>(() => undefined);

  const guard = <T extends object>(name: keyof Targets, target: T): T =>
    new Proxy(target, {
      get(object, key, receiver) {
        const value: unknown = Reflect.get(object, key, receiver);
        if (typeof value !== 'function') return value;
        return async (...args: unknown[]) => {
          if (crashed) return never;
          const isWrite = writes.has(`${name}.${String(key)}`);
          if (isWrite) writeCount += 1;
          const due = isWrite && planned !== undefined && planned.write === writeCount ? planned.when : undefined;
          if (due === 'before') {
            crash();
            return never;
          }
          const result: unknown = await value.apply(object, args);
          if (due === 'after') crash();
          return crashed ? never : result;
        };
      },
    });

  return {
    get crashed() {
      return crashed;
    },
    whenCrashed,
    crash,
    crashAt(write, when) {
      planned = { write: writeCount + write, when };
    },
    wrapPorts: (ports) => ({
      ...ports,
      store: guard('store', ports.store),
      objects: guard('objects', ports.objects),
      alerts: guard('alerts', ports.alerts),
      workflows: guard('workflows', ports.workflows),
      websockets: guard('websockets', ports.websockets),
      email: guard('email', ports.email),
      clusters: {
        async open(id, identity) {
          if (crashed) return never;
          const cluster: Cluster = await ports.clusters.open(id, identity);
          return guard('cluster', cluster);
        },
      },
    }),
  };
}
