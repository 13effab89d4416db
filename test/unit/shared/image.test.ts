import { expect, test } from 'vitest';
import { parseImage } from '../../../src/shared/kubernetes/image.ts';

test.each([
  ['cart:1', { name: 'cart', tag: '1', registry: 'docker.io', folder: '', baseName: 'cart' }],
  ['team/cart', { tag: undefined, registry: 'docker.io', folder: 'team/' }],
  ['docker.io/library/redis:7', { name: 'docker.io/library/redis', repository: 'redis', folder: '' }],
  ['localhost/cart', { registry: 'localhost', folder: '' }],
  ['Registry.example:5000/a/b@sha256:0', { registry: 'registry.example:5000', tag: undefined, digest: 'sha256:0' }],
  ['r.example/a/b/c:2@sha256:0', { repository: 'r.example/a/b/c', folder: 'a/b/', tag: '2', digest: 'sha256:0' }],
  [undefined, { name: '', tag: undefined }],
])('splits %s', (image, parts) => {
  expect(parseImage(image)).toMatchObject(parts);
});
