import { expect, test } from 'vitest';
import type { Pod } from '../../../../src/contracts/kubernetes/core.ts';
import { isStandby } from '../../../../src/core/model/pods/health.ts';
import { AT, ago, pod, running } from '../../diagnosis/builders/objects.ts';

const TEN_DAYS = 864_000;
const unreadyPod = (since: number, restartCount = 0) =>
  pod('broker-b', {
    readySince: since,
    status: { startTime: ago(TEN_DAYS) },
    statuses: [running('app', { ready: false, restartCount })],
  }) as Pod;
const leader = pod('broker-a', { ready: true }) as Pod;

test.each([
  ['a never-ready pod next to a ready leader is a standby', unreadyPod(TEN_DAYS), [leader], true],
  ['a previously ready pod is not a standby', unreadyPod(100_000), [leader], false],
  ['a restarted pod is not a standby', unreadyPod(TEN_DAYS, 3), [leader], false],
  ['a pod without siblings is not a standby', unreadyPod(TEN_DAYS), [], false],
])('%s', (_, subject, siblings, standby) => expect(isStandby(subject, siblings, AT)).toBe(standby));
