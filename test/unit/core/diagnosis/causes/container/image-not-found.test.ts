import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { imageNotFound as analyzer } from '../../../../../../src/core/diagnosis/causes/container/image-not-found.ts';
import { classifyPullError } from '../../../../../../src/core/diagnosis/causes/container/image-pulls.ts';
import {
  ago,
  clusterRecord,
  container,
  event,
  neverAvailable,
  pod,
  replicaSetName,
  running,
  waiting,
} from '../../../../../support/builders/objects.ts';
import {
  analyzeFixture,
  cartWithNewRevision,
  verdictEvidence,
  verdictFacts,
} from '../../../../../support/builders/verdicts.ts';

const image = 'registry.example/shop/cart:1.4.3-rc9';
const bad = container({ image });
const notFound = `rpc error: code = NotFound desc = failed to pull and unpack image "${image}": failed to resolve image: ${image}: not found`;
const backOff = `Back-off pulling image "${image}"`;
const buildPod = (reason: string, message: string, overrides: Parameters<typeof pod>[1] = {}) =>
  pod('cart-b', {
    set: replicaSetName('cart', 2),
    containers: [bad],
    phase: 'Pending',
    statuses: [waiting('app', reason, message)],
    ...overrides,
  });
const expectedFacts = { container: 'app', image, lastGoodImage: 'registry.example/shop/cart:1.4.2' };
const pulling = buildPod('ImagePullBackOff', backOff);
const failed = (message: string, overrides = {}) =>
  event(pulling, 'Failed', `Failed to pull image "${image}": ${message}`, overrides);

const cases: [string, KubeObject[], unknown][] = [
  ['detects: ErrImagePull, containerd', [buildPod('ErrImagePull', notFound)], expectedFacts],
  [
    'detects: ImagePullBackOff that repeats the reason',
    [buildPod('ImagePullBackOff', `${backOff}: ErrImagePull: ${notFound}`)],
    expectedFacts,
  ],
  [
    'detects: manifest unknown, docker',
    [
      buildPod(
        'ErrImagePull',
        `Error response from daemon: manifest for ${image} not found: manifest unknown: manifest unknown`,
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: the reason is in an older event only',
    [
      pulling,
      failed(notFound, { last: 200 }),
      event(pulling, 'BackOff', backOff, { type: 'Normal', last: 5 }),
      event(pulling, 'Failed', 'Error: ImagePullBackOff', { last: 4 }),
    ],
    expectedFacts,
  ],
  [
    'detects: malformed name',
    [
      buildPod(
        'InvalidImageName',
        'Failed to apply default image tag "Shop/Cart": couldn\'t parse image name: invalid reference format: repository name must be lowercase',
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: a bare HTTP 404',
    [
      buildPod(
        'ErrImagePull',
        'failed to resolve reference: unexpected status from HEAD request to https://registry.example/v2/shop/cart/manifests/1.4.3-rc9: 404 Not Found',
      ),
    ],
    expectedFacts,
  ],
  [
    'detects: CRI-O',
    [
      buildPod(
        'ErrImagePull',
        'initializing source docker://registry.example/shop/cart:1.4.3-rc9: reading manifest 1.4.3-rc9 in registry.example/shop/cart: manifest unknown',
      ),
    ],
    expectedFacts,
  ],
  [
    'ignores: unauthorized',
    [
      buildPod(
        'ErrImagePull',
        'failed to authorize: failed to fetch anonymous token: unexpected status: 401 Unauthorized',
      ),
    ],
    'healthy',
  ],
  [
    'ignores: pull access denied',
    [
      buildPod(
        'ErrImagePull',
        `pull access denied for cart, repository does not exist or may require 'docker login': denied: requested access to the resource is denied`,
      ),
    ],
    'healthy',
  ],
  [
    'ignores: rate limit',
    [
      buildPod(
        'ErrImagePull',
        '429 Too Many Requests - Server message: toomanyrequests: You have reached your pull rate limit',
      ),
    ],
    'healthy',
  ],
  ['ignores: i/o timeout', [buildPod('ErrImagePull', 'dial tcp 10.0.0.1:443: i/o timeout')], 'healthy'],
  ['ignores: a DNS failure', [buildPod('ErrImagePull', 'dial tcp: lookup registry.example: no such host')], 'healthy'],
  ['ignores: x509', [buildPod('ErrImagePull', 'x509: certificate signed by unknown authority')], 'healthy'],
  [
    'ignores: no image for this platform',
    [buildPod('ErrImagePull', `no match for platform in manifest: not found`)],
    'healthy',
  ],
  [
    'ignores: an authorization error for an image named not-found',
    [
      buildPod(
        'ErrImagePull',
        'failed to pull image "registry.example/not-found:1": unauthorized: authentication required',
      ),
    ],
    'healthy',
  ],
  [
    'ignores: stale events after a successful pull',
    [buildPod('', '', { ready: true, phase: 'Running', statuses: [running('app')] }), failed(notFound)],
    'healthy',
  ],
  [
    'edge case: an earlier timeout, now not found',
    [pulling, failed('dial tcp: i/o timeout', { last: 100 }), failed(notFound, { last: 10 })],
    expectedFacts,
  ],
  [
    'edge case: not found earlier, now unauthorized',
    [pulling, failed(notFound, { last: 100 }), failed('401 Unauthorized', { last: 10 })],
    'healthy',
  ],
  ['edge case: backoff without a reason', [pulling], 'healthy'],
  [
    'edge case: events of an earlier pod of that name',
    [
      pulling,
      { ...failed(notFound), involvedObject: { kind: 'Pod', name: 'cart-b', namespace: 'shop', uid: 'another' } },
    ],
    'healthy',
  ],
];

describe('image-not-found', () => {
  test.each(cases)('%s', (_, objects, expected) => {
    expect(verdictFacts(analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([bad]), ...objects])))).toEqual(
      expected,
    );
  });

  test('ignores error keywords in the image name', () => {
    expect(classifyPullError('Failed to pull image "x/denied-429:1": manifest unknown')).toBe('missing');
    expect(classifyPullError('Back-off pulling image "x/not-found:1"')).toBeUndefined();
  });

  test('reports lastGoodImage only if that revision was available', () => {
    const objects = cartWithNewRevision([bad], { available: 0 }, neverAvailable);
    expect(
      verdictFacts(analyzeFixture(analyzer, clusterRecord([...objects, buildPod('ErrImagePull', notFound)]))),
    ).toEqual({
      container: 'app',
      image,
    });
    const previouslyAvailable = cartWithNewRevision(
      [bad],
      { available: 0 },
      { status: { conditions: [{ type: 'Available', status: 'False', lastTransitionTime: ago(590) }] } },
    );
    expect(
      verdictFacts(
        analyzeFixture(analyzer, clusterRecord([...previouslyAvailable, buildPod('ErrImagePull', notFound)])),
      ),
    ).toEqual(expectedFacts);
  });

  test('returns unknown only if the result depends on unreadable data', () => {
    const objects = [...cartWithNewRevision([bad]), pulling];
    expect(analyzeFixture(analyzer, clusterRecord(objects, { unreadable: { Event: 'forbidden' } }))).toMatchObject({
      is: 'unknown',
      source: 'list Event in shop',
      cause: 'forbidden',
      reason: 'forbidden',
    });
    const withStatusError = [...cartWithNewRevision([bad]), buildPod('ErrImagePull', notFound)];
    expect(analyzeFixture(analyzer, clusterRecord(withStatusError, { unreadable: { Event: 'forbidden' } })).is).toBe(
      'finding',
    );
    expect(
      analyzeFixture(analyzer, clusterRecord(withStatusError, { unreadable: { Pod: 'unavailable: 503' } })).is,
    ).toBe('unknown');
  });

  test('includes the registry error and the last working image in the evidence', () => {
    const text = verdictEvidence(
      analyzeFixture(analyzer, clusterRecord([...cartWithNewRevision([bad]), buildPod('ErrImagePull', notFound)])),
    );
    expect(text).toContain('code = NotFound');
    expect(text).toContain('revision 1 ran registry.example/shop/cart:1.4.2, 2 of its pods are available');
  });
});
