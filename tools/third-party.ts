import { globSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import manifest from '../package.json' with { type: 'json' };

const root = dirname(import.meta.dirname);

interface ShippedPackage {
  folder: string;
  name: string;
  version: string;
  license: string;
}

const readText = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8');

/**
 * Builds the license notices and the CycloneDX SBOM of a bundle, by file name.
 *
 * @param inputs - The paths of everything that was bundled or copied, relative to the checkout.
 * @throws Error if a package declares no license.
 */
export function describeThirdParties(inputs: readonly string[]) {
  const packages = listPackages(inputs);
  const notices = packages.map(formatNotice).join(`\n${'-'.repeat(80)}\n\n`);
  // Without a timestamp and a serial number, the build is reproducible.
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', ...toComponent(manifest) } },
    components: packages.map((shipped) => ({ type: 'library', ...toComponent(shipped) })),
  };
  return {
    'THIRD-PARTY-LICENSES.txt': `Mendgate bundles these packages.\n\n${notices}`,
    'sbom.cdx.json': `${JSON.stringify(sbom, null, 2)}\n`,
  };
}

function listPackages(inputs: readonly string[]): ShippedPackage[] {
  // Generated modules have a prefix with a colon.
  const folders = new Set(inputs.flatMap((path) => /^[^:]*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []));
  const packages = new Map<string, ShippedPackage>();
  for (const folder of [...folders].sort()) {
    // Old packages have a list, `licenses`.
    const { name, version, licenses, license = licenses?.[0]?.type } = JSON.parse(readText(folder, 'package.json'));
    if (license === undefined) throw new Error(`${folder} declares no license and cannot be bundled`);
    packages.set(`${name}@${version}`, { folder, name, version, license });
  }
  return [...packages.values()];
}

function formatNotice({ folder, name, version, license }: ShippedPackage): string {
  const text = readdirSync(join(root, folder))
    .filter((file) => /^(licen[cs]e|notice|copying|third-party-licen[cs]es)/i.test(file))
    // unpdf keeps the licenses of the code that it bundles here.
    .concat(globSync('dist/licenses/*', { cwd: join(root, folder) }).sort())
    .map((file) => readText(folder, file).trim())
    .join('\n\n');
  return `${name} ${version} (${license})\n\n${text || `See ${license}.`}\n`;
}

function toComponent({ name, version, license }: Omit<ShippedPackage, 'folder'>) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return { 'bom-ref': purl, name, version, purl, licenses: [{ expression: license }] };
}
