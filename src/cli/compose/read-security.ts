import { capabilityNames, alwaysDroppedCapabilities } from '../../api/instance/capabilities.ts';
import { findClosestWord } from '../../base/suggest-valid-values.ts';
import { setByPath } from '../../lxd/key-tables.ts';
import { readKeyValuePairs, listTexts, quote, type Rule, type Setting } from './setting.ts';

/** Capabilities that the kernel checks against the host's user namespace, so they have little effect in a container. */
const hostWide: ReadonlySet<string> = new Set([
  ...['AUDIT_CONTROL', 'AUDIT_READ', 'BLOCK_SUSPEND', 'BPF', 'IPC_LOCK', 'LINUX_IMMUTABLE', 'PERFMON'],
  ...['SYSLOG', 'SYS_NICE', 'SYS_PACCT', 'SYS_RESOURCE', 'WAKE_ALARM'],
]);

export function readCapabilities(list: 'add' | 'drop'): Rule {
  return (setting) => {
    const given = new Set(listTexts(setting).map((name) => name.toUpperCase().replace(/^CAP_/, '')));
    const names = [...given].filter((name) => {
      const problem = explainCapability(name, list);
      if (problem !== undefined) setting.note(problem);
      else if (list === 'add' && hostWide.has(name))
        setting.note(
          `${name} applies only within the container's user namespace, where it has little effect`,
        );
      return problem === undefined;
    });
    if (names.length > 0) setByPath(setting.spec, ['application', 'capabilities', list], names);
  };
}

function explainCapability(name: string, list: 'add' | 'drop'): string | undefined {
  if (list === 'add' && alwaysDroppedCapabilities.includes(name))
    return `${name} is ignored: it acts on the host, and no container gets it`;
  if (name === 'ALL' || capabilityNames.includes(name)) return undefined;
  const meant = findClosestWord(name, capabilityNames);
  return `${quote(name)} is ignored: it is not a capability${meant === undefined ? '' : `; did you mean ${meant}?`}`;
}

export function readSecurityOptions(setting: Setting): void {
  for (const option of listTexts(setting)) {
    if (/^no-new-privileges([:=]true)?$/.test(option))
      setByPath(setting.spec, ['application', 'noNewPrivileges'], true);
    else if (!/^no-new-privileges[:=]false$/.test(option)) setting.note(`${quote(option)} is not supported`);
  }
}

export function readSysctls(setting: Setting): void {
  for (const [name, value] of readKeyValuePairs(setting)) {
    const text = value?.text ?? '';
    if (/^[a-z][a-z0-9_]{0,15}(\.[\w-]{1,64}){1,7}$/.test(name) && /^[\t -~]{1,1024}$/.test(text))
      setByPath(setting.spec, ['linux', 'sysctl', name], text);
    else setting.note(`${quote(name)} is ignored; write NAME=VALUE, such as net.core.somaxconn=1024`);
  }
}
