import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { imageNotFound } from '../../../../../../src/core/diagnosis/causes/container/image-not-found.ts';
import { imagePullCauses } from '../../../../../../src/core/diagnosis/causes/container/image-pull-failed.ts';
import {
  clusterRecord,
  container,
  deployment,
  event,
  pod,
  replicaSetName,
  running,
  template,
  waiting,
} from '../../../../../support/builders/objects.ts';
import { analyzeFixture, cartWithNewRevision, verdictEvidence } from '../../../../../support/builders/verdicts.ts';

const image = 'registry.example/shop/cart:2';
const waitingPod = (reason: string, message: string, imageName = image) =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    containers: [container({ image: imageName })],
    phase: 'Pending',
    statuses: [waiting('app', reason, message)],
  });
/** Lists the pull causes found for a Deployment whose second revision uses the given image. */
const causes = (objects: KubeObject[], imageName = image, previousImage?: string) => {
  const record = clusterRecord([
    ...cartWithNewRevision([container({ image: imageName })], firstRevision(previousImage)),
    ...objects,
  ]);
  return [imageNotFound, ...imagePullCauses].flatMap((analyzer) =>
    analyzeFixture(analyzer, record).is === 'finding' ? [analyzer.id] : [],
  );
};
const firstRevision = (previousImage?: string) =>
  previousImage === undefined ? {} : { template: template('cart', [container({ image: previousImage })]) };

const backOff = `Back-off pulling image "${image}"`;
const ambiguousError =
  'pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed';
const cases: [string, KubeObject[], string[]][] = [
  [
    '401',
    [waitingPod('ErrImagePull', 'failed to authorize: unexpected status: 401 Unauthorized')],
    ['pod.image-pull-unauthorized'],
  ],
  [
    'no basic auth',
    [waitingPod('ErrImagePull', 'Head "https://1.dkr.example/v2/a": no basic auth credentials')],
    ['pod.image-pull-unauthorized'],
  ],
  [
    '429',
    [waitingPod('ErrImagePull', '429 Too Many Requests - toomanyrequests: slow down')],
    ['pod.image-pull-rate-limited'],
  ],
  [
    'DNS failure',
    [
      waitingPod(
        'ImagePullBackOff',
        `${backOff}: ErrImagePull: dial tcp: lookup registry.example on 10.0.0.2:53: no such host`,
      ),
    ],
    ['pod.registry-unreachable'],
  ],
  [
    'unknown authority',
    [waitingPod('ErrImagePull', 'tls: failed to verify certificate: x509: certificate signed by unknown authority')],
    ['pod.registry-unreachable'],
  ],
  [
    'full node disk',
    [waitingPod('ErrImagePull', 'failed to extract layer: write /usr/lib/x: no space left on device')],
    ['pod.image-pull-disk-full'],
  ],
  [
    'pull policy Never',
    [waitingPod('ErrImageNeverPull', `Container image "${image}" is not present with pull policy of Never`)],
    ['pod.image-never-pulled'],
  ],
  [
    'ambiguous error for a repository that worked before',
    [waitingPod('ErrImagePull', ambiguousError)],
    ['pod.image-pull-unauthorized'],
  ],
  [
    'the reason only in an older event',
    [
      waitingPod('ImagePullBackOff', backOff),
      event(waitingPod('', ''), 'Failed', `Failed to pull image "${image}": 401 Unauthorized`),
    ],
    ['pod.image-pull-unauthorized'],
  ],
  ['detects: backoff without a reason', [waitingPod('ImagePullBackOff', backOff)], ['pod.image-pull-failed']],
  [
    'ignores: stale events after a successful pull',
    [
      pod('cart-b', { set: replicaSetName('cart', 2), ready: true, statuses: [running('app')] }),
      event(waitingPod('', ''), 'Failed', '401 Unauthorized'),
    ],
    [],
  ],
];

describe('image pull failures', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(causes(objects)).toEqual(expected);
  });

  test('treats an ambiguous error as not found for a likely typo or an official image', () => {
    expect(causes([waitingPod('ErrImagePull', ambiguousError, 'ngnix:1')], 'ngnix:1')).toEqual(['pod.image-not-found']);
    expect(causes([waitingPod('ErrImagePull', ambiguousError, 'acme/mailer:1')], 'acme/mailer:1')).toEqual([
      'pod.image-pull-unauthorized',
    ]);
    const typo = 'regstry.example/shp/cart:2';
    expect(causes([waitingPod('ErrImagePull', ambiguousError, typo)], typo)).toEqual(['pod.image-not-found']);
    const secret = template('cart', [container({ image })], { imagePullSecrets: [{ name: 'team' }] });
    const record = clusterRecord([
      ...deployment('cart', [{ number: 2, template: secret }]),
      waitingPod('ErrImagePull', ambiguousError),
    ]);
    const [unauthorized] = imagePullCauses;
    const verdict = unauthorized === undefined ? undefined : analyzeFixture(unauthorized, record);
    expect(verdict?.is === 'finding' && verdict.analysis.recommendations?.[0]).toEqual({
      id: 'secret.rotate',
      message: 'Renew the credentials for registry.example in the pull secret team',
    });
  });

  test('includes an unreadable pull secret in the evidence', () => {
    const failingPod = waitingPod('ErrImagePull', '401 Unauthorized');
    const secretEvent = event(
      failingPod,
      'FailedToRetrieveImagePullSecret',
      'Unable to retrieve some image pull secrets (team).',
    );
    const [unauthorized] = imagePullCauses;
    if (unauthorized === undefined) throw new Error('no analyzer');
    expect(
      verdictEvidence(
        analyzeFixture(
          unauthorized,
          clusterRecord([...cartWithNewRevision([container({ image })]), failingPod, secretEvent]),
        ),
      ),
    ).toContain('secrets (team)');
  });

  test('returns unknown if the reason is only in unreadable events', () => {
    const objects = [...cartWithNewRevision([container({ image })]), waitingPod('ImagePullBackOff', backOff)];
    for (const analyzer of imagePullCauses.filter(({ category }) => category === undefined))
      expect(analyzeFixture(analyzer, clusterRecord(objects, { unreadable: { Event: 'forbidden' } }))).toMatchObject({
        cause: 'forbidden',
        reason: 'forbidden',
      });
  });
});
