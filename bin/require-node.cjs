// Loading this file ends the process if Node.js is too old. It is CommonJS with old syntax, so that every version loads it.
const { engines } = require('../package.json');

const minimumMajor = Number(engines.node.replace('>=', ''));

if (Number.parseInt(process.versions.node, 10) < minimumMajor) {
  process.stderr.write(
    `mendgate: this is Node.js ${process.versions.node}, and Mendgate needs ${minimumMajor} or newer. Install it from https://nodejs.org/.\n`,
  );
  process.exit(3);
}
