/** For a program that must not see the shell's environment. By the second variable, the runner finds one that outlives its test. */
export const minimalEnv = { PATH: process.env['PATH'], MUSTER_TEST_RUN: process.env['MUSTER_TEST_RUN'] };
