// An Ingress in front of an application, and the mistakes that a release can make in it.
import type { Application } from '../applications/application.ts';
import type { Change } from '../change.ts';
import type { Manifest } from '../manifests.ts';
import { setTo } from '../operators/fields.ts';

/** Where traefik.yaml puts the ingress controller. */
export const ingressController = { namespace: 'traefik', address: '10.96.0.80', metricsPort: 9100 };

/** Returns the host name under which users reach the application in a namespace. */
export const getIngressHost = (namespace: string): string => `${namespace}.example.com`;

/** Builds the Ingress of an application. It has the name of the user-facing Service. */
export function buildIngress({ manifests, service: name }: Application): Manifest {
  const namespace = manifests[0]?.metadata.namespace ?? '';
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name, namespace },
    spec: { ingressClassName: 'traefik', rules: [{ host: getIngressHost(namespace), http: { paths } }] },
  };
}

/** Lists the changes after which the Ingress no longer leads to the application. */
export function listIngressFaults(application: Application): Change[] {
  const ingress = buildIngress(application);
  const backend = ['spec', 'rules', '0', 'http', 'paths', '0', 'backend', 'service'];
  const other = application.manifests.find(
    ({ kind, metadata: { name, namespace } }) =>
      kind === 'Service' && namespace === ingress.metadata.namespace && name !== application.service,
  );
  return [
    setTo(ingress, [...backend, 'port', 'number'], 8080),
    setTo(ingress, [...backend, 'name'], `${application.service}-v2`),
    setTo(ingress, ['spec', 'ingressClassName'], 'nginx'),
    ...(other ? [setTo(ingress, [...backend, 'name'], other.metadata.name)] : []),
  ];
}
