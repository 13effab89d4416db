import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';

/** Formats a reference such as `Deployment books/cart` or `Node worker-1`. */
export const formatObjectRef = ({ kind, metadata }: KubeObject): string =>
  `${kind} ${metadata.namespace === undefined ? '' : `${metadata.namespace}/`}${metadata.name}`;
