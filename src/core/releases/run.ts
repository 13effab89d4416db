import type { HistorySettings } from '../../contracts/changes/history.ts';
import { addSeconds, type Instant } from '../../contracts/common/time.ts';
import { findOwningProject, type Project } from '../../contracts/tenancy/project.ts';
import type { StateReader } from '../diagnosis/collect/state-reader.ts';
import type { HistoryRef } from '../evidence/history/list-changes.ts';
import { createClusterReader, type SubjectContext } from '../execution/verification/context.ts';
import { listProjects } from '../platform/access/tenancy/projects.ts';
import type { Ports } from '../platform/ports/ports.ts';

/** Names the reads in the audit log of a cluster, and in CloudTrail. */
export const session = 'change-history';

/** Nothing new is started after this time. With a read of the history before it, a run ends before its function does. */
const budgetSeconds = 20;

/** The cluster or Region whose releases are judged. */
export interface RunTarget extends HistoryRef {
  settings: HistorySettings;
  /** Set for a Region of the AWS account. */
  region?: string;
}

/** One run of the change recorder over the releases of a cluster or Region. */
export interface Run extends RunTarget {
  ports: SubjectContext['ports'] & Pick<Ports, 'alerts' | 'ids'>;
  projects: readonly Project[];
  hasTimeLeft(): boolean;
  /** Returns the reader that all releases in a namespace share, and the moment that it reads. It contacts nothing yet. */
  openNamespace(namespace: string | undefined): { reader: StateReader; now: Instant };
}

/** Starts a run. */
export async function startRun(ports: Run['ports'], target: RunTarget): Promise<Run> {
  const { tenant, cluster } = target;
  const deadline = addSeconds(ports.clock.now(), budgetSeconds);
  const projects = await listProjects(ports.store, tenant);
  const opened = new Map<string | undefined, ReturnType<Run['openNamespace']>>();
  function open(namespace: string | undefined) {
    const scope = { tenant, cluster, session, project: findOwningProject(projects, { cluster, namespace }) };
    const now = ports.clock.now();
    return { reader: createClusterReader(ports, scope, now, { signalOptions: { omitNodes: true } }), now };
  }
  return {
    ...target,
    ports,
    projects,
    hasTimeLeft: () => ports.clock.now() <= deadline,
    openNamespace(namespace) {
      const shared = opened.get(namespace) ?? open(namespace);
      opened.set(namespace, shared);
      return shared;
    },
  };
}
