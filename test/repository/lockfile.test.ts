import { describe, expect, test } from 'vitest';
import { listFiles, readText } from '../support/source-files.ts';

interface LockedPackage {
  os?: string[];
  cpu?: string[];
  optional?: boolean;
  resolved?: string;
  integrity?: string;
  link?: boolean;
  /** Whether the package comes inside the archive of another one. */
  inBundle?: boolean;
  optionalDependencies?: Record<string, string>;
}

describe.each([
  ['package-lock.json', 'esbuild'],
  ['tools/site/package-lock.json', '@rspack/binding'],
])('%s', (lockfile, nativePackage) => {
  const { packages } = JSON.parse(readText(lockfile)) as { packages: Record<string, LockedPackage> };

  /** Returns the paths of the locked packages that match, leaving out the project's own. */
  function findPackages(matches: (entry: LockedPackage, path: string) => boolean): string[] {
    return Object.entries(packages).flatMap(([path, entry]) =>
      path.startsWith('node_modules/') && matches(entry, path) ? [path] : [],
    );
  }

  /** Whether one of a package's optional dependencies is a locked binary for the platform. */
  function hasBinary(path: string, os: string, cpu: string): boolean {
    return Object.keys(packages[path]?.optionalDependencies ?? {}).some((name) => {
      const parent = path.slice(0, path.lastIndexOf('node_modules/'));
      const binary = [`${path}/`, parent, ''].map((base) => packages[`${base}node_modules/${name}`]).find(Boolean);
      return binary?.os?.includes(os) && binary.cpu?.includes(cpu);
    });
  }

  test('marks every platform-specific package as optional, so npm ci works on any platform', () => {
    const isPortable = ({ os, cpu }: LockedPackage) =>
      cpu === undefined && ['darwin', 'linux'].every((name) => os?.includes(name) ?? true);
    expect(findPackages((entry) => !isPortable(entry) && !entry.optional)).toEqual([]);
  });

  test.each([
    ['darwin', 'arm64'],
    ['darwin', 'x64'],
    ['linux', 'arm64'],
    ['linux', 'x64'],
  ])('has the %s/%s binary of every native package', (os, cpu) => {
    const native = findPackages(({ optionalDependencies = {} }) =>
      Object.keys(optionalDependencies).some((name) => name.includes('linux-x64')),
    );
    expect(native).toContain(`node_modules/${nativePackage}`);
    expect(native.filter((path) => !hasBinary(path, os, cpu))).toEqual([]);
  });

  // npm records no hash for a package that it locks from node_modules, and never adds the hash later.
  test('has an integrity hash for every downloaded package', () => {
    expect(
      findPackages(({ integrity, link, inBundle }) => !link && !inBundle && !integrity?.startsWith('sha512-')),
    ).toEqual([]);
  });

  test('contains no registry URLs', () => {
    expect(findPackages(({ resolved, link }) => resolved !== undefined && !link)).toEqual([]);
  });
});

test('every Python requirement has an exact version and a hash', () => {
  const requirements = listFiles('tools/**/requirements.txt').flatMap(
    (file) =>
      readText(file)
        .replaceAll('\\\n', '')
        .match(/^[^#\s].*/gm) ?? [],
  );
  expect(requirements).toContainEqual(expect.stringMatching(/^ministack==/));
  expect(requirements.filter((line) => !/^[\w.-]+==.+ --hash=sha256:/.test(line))).toEqual([]);
});
