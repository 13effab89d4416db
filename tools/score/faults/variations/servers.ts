// Traefik and the Redis exporter. Only a run whose cases need them downloads and starts them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { ensureTraefik } from '../../../gitops/install.ts';
import { copyProgram, copyToLayer, pushImage } from '../../../node/images.ts';
import { ensureCachedDirectory, ensureNodeTools, ensureUnpackedPackages } from '../../../node/install.ts';
import { applyManifest, type Cluster } from '../cluster.ts';
import { isRolledOut } from '../health.ts';
import { waitUntil } from '../installation.ts';
import { ingressController } from './ingress.ts';
import { queueExporter } from './queue.ts';

/** Traefik needs the dynamic loader, which `ldd` does not list for a program without libraries. */
const loader = '/lib64/ld-linux-x86-64.so.2';

/** Builds their layers in the user's cache, unless that was done before. Needs the network. */
export function ensureVariationLayers() {
  const ensure = (name: string, program: string): string =>
    ensureCachedDirectory(name, program + loader, (layer) => {
      copyProgram(layer, program, name);
      copyToLayer(layer, loader);
    });
  const debian = ensureUnpackedPackages(['prometheus-redis-exporter']);
  return {
    traefik: ensure('traefik', join(ensureTraefik(), 'traefik')),
    exporter: ensure('redis_exporter', join(debian, 'usr/bin/prometheus-redis-exporter')),
  };
}

/**
 * Pushes both images, and starts Traefik. It ends with the node.
 *
 * @throws Error if Traefik does not become ready.
 */
export async function prepareVariations(cluster: Cluster): Promise<void> {
  const { traefik, exporter } = ensureVariationLayers();
  const base = join(ensureNodeTools().layers, 'base');
  await pushImage(queueExporter.image, { Entrypoint: ['redis_exporter'] }, [base, exporter]);
  await pushImage('library/traefik:3.7.1', { Entrypoint: ['traefik'] }, [base, traefik]);
  for (const document of parseAllDocuments(readFileSync(join(import.meta.dirname, 'traefik.yaml'), 'utf8')))
    await applyManifest(cluster, document.toJS());
  if (!(await waitUntil(() => cluster.list('Deployment', [ingressController.namespace]).some(isRolledOut), 180_000)))
    throw new Error(
      "Traefik did not become ready within three minutes. Check the kubelet's log in the node's directory.",
    );
}
