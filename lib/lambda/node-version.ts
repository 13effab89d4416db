/**
 * The newest major version of Node.js for which LocalStack 4.14 has a Lambda runtime. The same bundles run there and on
 * AWS, so they may use nothing newer. `lib` in src/core/tsconfig.json and src/tsconfig.json lists what this version has.
 */
export const localStackNodeVersion = 24;
