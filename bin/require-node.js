// Importing this file ends the process if Node.js is too old. Its syntax must load on those versions.

export const minimumNodeMajor = 26;

if (Number.parseInt(process.versions.node, 10) < minimumNodeMajor) {
  process.stderr.write(
    `mendgate: this is Node.js ${process.versions.node}, and Mendgate needs ${minimumNodeMajor} or newer. Install it from https://nodejs.org/.\n`,
  );
  process.exit(3);
}
