import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FileSystem, Token } from 'aws-cdk-lib';
import { Code, LayerVersion } from 'aws-cdk-lib/aws-lambda';
import type { Construct } from 'constructs';
import { readCertificates } from '../certificates.ts';
import { readConfiguration } from '../configuration.ts';
import type { DeployContext } from '../context.ts';
import { defaultConfigMountPath } from '../paths.ts';
import type { FunctionCode } from './functions.ts';

const directory = 'stack-files';

function createFolder(): string {
  const folder = FileSystem.mkdtemp('mendgate-files-');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/**
 * Packages the options that are too large for environment variables. The clusters and the CA certificates go in one layer,
 * and the configuration document in another. Emulators do not mount layers, so there they go in a copy of `code`.
 *
 * @throws InvalidContextError if `caFile` or `configuration` cannot be used.
 */
export function packageStackFiles(scope: Construct, context: DeployContext, code: FunctionCode) {
  const { caFile, configuration } = context;
  const isEmulated = context.localStack !== undefined || context.defaultConfig !== defaultConfigMountPath;
  const folder = createFolder();
  const configurationFolder = isEmulated || configuration === undefined ? folder : createFolder();
  if (isEmulated) cpSync(code.folder, folder, { recursive: true });
  const add = (name: string, text: string, root = folder): string => {
    mkdirSync(join(root, directory), { recursive: true });
    writeFileSync(join(root, directory, name), text);
    // Lambda starts a function in the directory of its package.
    return `${isEmulated ? '' : '/opt/'}${directory}/${name}`;
  };
  // A file cannot have a reference, so such names go in a variable.
  const names = context.clusters.flatMap((cluster) =>
    cluster.kind === 'eks' && Token.isUnresolved(cluster.name) ? [[cluster.id, cluster.name]] : [],
  );
  const omitReference = (_: string, value: unknown) => (Token.isUnresolved(value) ? undefined : value);
  const environment = {
    CLUSTERS_FILE: add('clusters.json', JSON.stringify(context.clusters, omitReference)),
    ...(names.length > 0 && { CLUSTER_NAMES: JSON.stringify(Object.fromEntries(names)) }),
    ...(caFile !== undefined && { NODE_EXTRA_CA_CERTS: add('ca.pem', readCertificates(caFile)) }),
    ...(configuration !== undefined && {
      CONFIGURATION_FILE: add('configuration.yaml', readConfiguration(configuration).text, configurationFolder),
    }),
  };
  if (isEmulated) return { environment, code: { ...code, folder }, layers: [], provisionerLayers: [] };
  const createLayer = (id: string, root: string, description: string) =>
    new LayerVersion(scope, id, { code: Code.fromAsset(root), description });
  const layers = [createLayer('StackFiles', folder, 'The clusters and CA certificates of the stack')];
  const provisionerLayers =
    configuration === undefined
      ? []
      : [createLayer('Configuration', configurationFolder, 'The configuration document')];
  return { environment, code, layers, provisionerLayers };
}
