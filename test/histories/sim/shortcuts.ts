// Changes no result, and saves much of a simulation's time.
import crypto, { type KeyObject } from 'node:crypto';
import fs from 'node:fs';
import promises from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';

const maxCertificates = 1_000;

export function installShortcuts(): void {
  // The files are in memory, so the trip to another thread costs more than the call.
  for (const name of ['mkdir', 'readFile', 'readdir', 'rename', 'rm', 'stat', 'writeFile'] as const) {
    const [direct, usual] = [fs[`${name}Sync`], promises[name]] as [
      (...given: unknown[]) => unknown,
      (...given: unknown[]) => unknown,
    ];
    const isPlain = (file: unknown, data: unknown): boolean =>
      typeof file === 'string' && (name !== 'writeFile' || typeof data === 'string');
    Object.assign(promises, {
      [name]: (...given: unknown[]) =>
        isPlain(given[0], given[1]) ? Promise.try(direct, ...given) : usual(...given),
    });
  }
  // Each connection shows one of the same few certificates.
  const certificates = new Map<string, crypto.X509Certificate>();
  const X509Certificate = new Proxy(crypto.X509Certificate, {
    construct(Real, [source]: [Buffer | string]) {
      if (certificates.size > maxCertificates) certificates.clear();
      const key = source.toString('latin1');
      return (
        certificates.get(key) ??
        (certificates.set(key, rememberVerdicts(new Real(source))).get(key) as object)
      );
    },
  });
  Object.assign(crypto, { X509Certificate });
  syncBuiltinESMExports();
}

function rememberVerdicts(certificate: crypto.X509Certificate): crypto.X509Certificate {
  const verify = certificate.verify.bind(certificate);
  const verdicts = new WeakMap<KeyObject, boolean>();
  return Object.assign(certificate, {
    verify: (key: KeyObject) => verdicts.get(key) ?? verdicts.set(key, verify(key)).get(key),
  });
}
