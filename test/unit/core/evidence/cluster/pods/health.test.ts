import { expect, test } from 'vitest';
import type { Pod } from '../../../../../../src/contracts/kubernetes/core.ts';
import { isStandby } from '../../../../../../src/core/evidence/cluster/pods/health.ts';
import { ago, collectedAt, pod, running } from '../../../../../support/builders/objects.ts';

const tenDays = 864_000;
const unreadyPod = (since: number, restartCount = 0) =>
  pod('broker-b', {
    readySince: since,
    status: { startTime: ago(tenDays) },
    statuses: [running('app', { ready: false, restartCount })],
  }) as Pod;
const leader = pod('broker-a', { ready: true }) as Pod;

test.each([
  ['a never-ready pod next to a ready leader is a standby', unreadyPod(tenDays), [leader], true],
  ['a previously ready pod is not a standby', unreadyPod(100_000), [leader], false],
  ['a restarted pod is not a standby', unreadyPod(tenDays, 3), [leader], false],
  ['a pod without siblings is not a standby', unreadyPod(tenDays), [], false],
])('%s', (_, subject, siblings, standby) => expect(isStandby(subject, siblings, collectedAt)).toBe(standby));
