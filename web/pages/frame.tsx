import { useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks';

import { pathname } from '../api/address.ts';
import { describeError } from '../api/request.ts';
import { Dock } from '../dock/dock.tsx';
import { root } from '../model/links.ts';
import { sections, hasOffers, isOffered } from '../views/sections.ts';
import { DialogLayer } from '../widgets/dialog.tsx';
import { Icon } from '../widgets/icon.tsx';
import { MenuLayer } from '../widgets/menu.tsx';
import { PageHead } from '../widgets/parts.tsx';
import { Toasts } from '../widgets/toasts.tsx';
import { Banner, SimulationBanner } from './connection.tsx';
import { UpgradeBanner } from './upgrade-banner.tsx';
import { Logo } from './logo.tsx';
import { currentRoute, RoutedPage, sectionOf } from './routed-page.tsx';
import { TopBar } from './top-bar.tsx';

export function Frame() {
  const main = useRef<HTMLElement>(null);
  const path = pathname.value;
  const current = sectionOf(currentRoute());
  // As after a page load, keyboard focus and screen readers start at the top, unless the view has taken the focus.
  useLayoutEffect(() => {
    main.current?.scrollTo(0, 0);
    if (document.activeElement?.closest('main, .dock, dialog') === null) main.current?.focus();
  }, [path]);
  return (
    <div class="frame">
      <nav class="side" aria-label="Sections">
        <a href={root} class="home">
          <Logo />
        </a>
        {sections.filter(hasOffers).map((section) => (
          <a
            key={section.title}
            href={section.places.find(isOffered)?.href ?? root}
            aria-current={section === current ? 'page' : undefined}
          >
            <Icon of={section.icon} /> {section.title}
          </a>
        ))}
      </nav>
      <TopBar />
      <main ref={main} tabIndex={0}>
        <Banner />
        <SimulationBanner />
        <UpgradeBanner />
        <Guarded key={path} />
        <MenuLayer />
      </main>
      <Dock />
      <DialogLayer />
      <Toasts />
    </div>
  );
}

/** An error boundary, so that an object that breaks a view does not also end the shells in the dock. */
function Guarded() {
  const [error] = useErrorBoundary((thrown) => reportError(thrown)) as [unknown, unknown]; // whatever was thrown
  if (error === undefined) return <RoutedPage />;
  return (
    <div class="page">
      <PageHead title="Page failed to render" />
      <p class="notice bad">{describeError(error)}</p>
    </div>
  );
}
