import { expect, test } from 'vitest';
import { classifyPullError } from '../../../../../../src/core/diagnosis/causes/container/image-pulls.ts';

/** Messages from registries and runtimes, with the image names replaced. */
test.each([
  ['failed to resolve reference "eu-docker.pkg.dev/p/r/cart:2": eu-docker.pkg.dev/p/r/cart:2: not found', 'missing'],
  ["name unknown: The repository with name 'cart' does not exist in the registry with id '1234'", 'missing'],
  ['manifest unknown: The named manifest is not known to the registry.', 'missing'],
  [
    'denied: Permission "artifactregistry.repositories.downloadArtifacts" denied on resource "r" (or it may not exist)',
    'ambiguous',
  ],
  [
    'pull access denied, repository does not exist or may require authorization: server message: insufficient_scope',
    'ambiguous',
  ],
  [
    "pull access denied for x, repository does not exist or may require 'docker login': denied: User: arn:aws:sts::1:assumed-role/n is not authorized to perform: ecr:BatchGetImage",
    'unauthorized',
  ],
  ['unauthorized: authentication required, visit https://registry.example/help for more information.', 'unauthorized'],
  ['unauthorized: unauthorized to access repository: shop/cart, action: pull', 'unauthorized'],
  [
    'failed to authorize: failed to fetch anonymous token: unexpected status from GET request to https://r/token: 403 Forbidden',
    'unauthorized',
  ],
  ['denied: access forbidden', 'unauthorized'],
  [
    'httpReadSeeker: failed open: unexpected status code https://r/v2/cart/blobs/sha256:0: 429 Too Many Requests',
    'rate-limited',
  ],
  [
    'failed to do request: Head "https://r/v2/": net/http: request canceled (Client.Timeout exceeded while awaiting headers)',
    'unreachable',
  ],
  ['failed to do request: Head "https://r:5000/v2/": http: server gave HTTP response to HTTPS client', 'unreachable'],
  ['unexpected status from HEAD request to https://r/v2/cart/manifests/2: 503 Service Unavailable', 'unreachable'],
  ['no match for platform in manifest: not found', 'platform'],
  [
    'choosing image instance: no image found in manifest list for architecture arm64, variant "v8", OS linux',
    'platform',
  ],
  ['failed to extract layer sha256:0: write /usr/bin/x: no space left on device', 'disk-full'],
  ['Container image "cart:2" is not present with pull policy of Never', 'never'],
  ['Back-off pulling image "not-found/cart:404"', undefined],
])('%s: %s', (message, expected) => {
  expect(classifyPullError(message)).toBe(expected);
});
