/** The frame of a page and its parts. */
import { Fragment, type ReactElement, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { Link, useLocation } from "wouter";
import { useText } from "../text";
import filterCss from "./filters.module.css";
import { isReturning } from "./history";
import tabCss from "./tabs.module.css";
import css from "./ui.module.css";

interface WithChildren {
  children?: ReactNode;
}

export const Stack = ({ children }: WithChildren): ReactElement => <div className={css.stack}>{children}</div>;
/** Fields side by side. */
export const Row = ({ children }: WithChildren): ReactElement => <div className={css.row}>{children}</div>;
/** Buttons side by side. They are not printed. */
export const Actions = ({ children }: WithChildren): ReactElement => <div className={css.actions}>{children}</div>;

interface FilterBarProps extends WithChildren {
  /** The values of the filters that can be folded away. The button counts those that are set. */
  filters: object;
  /** The search field, which is always visible. */
  search?: ReactNode;
  className?: string;
}

/**
 * The filters of a list, side by side or in the layout of `className`. Beside a search field, and on a phone, the
 * filters are folded away behind a button.
 */
export function FilterBar({ filters, search, className = css.row, children }: FilterBarProps): ReactElement {
  const c = useText("common");
  const [open, setOpen] = useState(false);
  const count = Object.values(filters).filter(Boolean).length;
  return (
    <div className={filterCss.filters}>
      {search && <div className={filterCss.search}>{search}</div>}
      <button type="button" className={css.button} aria-expanded={open} onClick={() => setOpen(!open)}>
        {count > 0 ? c("filtersSet", { count }) : c("filters")}
      </button>
      <div className={className}>{children}</div>
    </div>
  );
}

/** A page with its heading. `lead` is the introductory text below the title. */
export function Page(props: WithChildren & { title: string; lead?: ReactNode; actions?: ReactNode }): ReactElement {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => void (document.title = `${props.title} · Precinto`), [props.title]);
  useEffect(() => {
    // After navigation, move the focus to the title, unless a form field already has it.
    if (document.activeElement?.matches("input, select, textarea")) return;
    heading.current?.focus({ preventScroll: isReturning() });
  }, []);
  return (
    <div className={css.page}>
      <div className={css.heading}>
        <div>
          <h1 ref={heading} tabIndex={-1}>
            {props.title}
          </h1>
          {props.lead && <p className={css.lead}>{props.lead}</p>}
        </div>
        {props.actions && <Actions>{props.actions}</Actions>}
      </div>
      {props.children}
    </div>
  );
}

export function NotFound(): ReactElement {
  const c = useText("common");
  return <Page title={c("notFound")} lead={c("notFoundHint")} />;
}

interface SectionProps extends WithChildren {
  title: string;
  actions?: ReactNode;
  /** Omits the section from the printed page. Printed proofs are given to outsiders, who must not see other records. */
  screenOnly?: boolean;
}

export function Section({ title, actions, screenOnly, children }: SectionProps): ReactElement {
  const id = useId();
  return (
    <section className={css.section} aria-labelledby={id} data-screen-only={screenOnly || undefined}>
      <div className={css.heading}>
        <h2 id={id}>{title}</h2>
        {actions && <Actions>{actions}</Actions>}
      </div>
      {children}
    </section>
  );
}

/** The two columns of a detail page: the content, and a margin that shows where the content comes from. */
export function Columns({ margin, children }: WithChildren & { margin: ReactNode }): ReactElement {
  return (
    <div className={css.columns}>
      <div>{children}</div>
      <aside aria-label={useText("common")("provenance")}>{margin}</aside>
    </div>
  );
}

/** Labelled values. A value that is undefined, null, false or empty is left out. */
export function Facts({ items }: { items: [label: string, value: ReactNode][] }): ReactElement {
  return (
    <dl className={css.facts}>
      {items.map(
        ([label, value], index) =>
          (value || value === 0) && (
            <Fragment key={index}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </Fragment>
          ),
      )}
    </dl>
  );
}

/** Facts that an officer's task does not need, such as digests and transaction ids. They are shown on request. */
export function TechnicalDetails({ items }: Parameters<typeof Facts>[0]): ReactElement {
  return (
    <details className={css.technical}>
      <summary>{useText("common")("technical")}</summary>
      <Facts items={items} />
    </details>
  );
}

/** Links to the pages of one section. */
export function Tabs({ tabs }: { tabs: [href: string, label: string][] }): ReactElement {
  const [location] = useLocation();
  const nav = useRef<HTMLElement>(null);
  useEffect(() => {
    // On a phone, the tabs scroll sideways. Centre the current one, so that its neighbours show.
    const current = nav.current?.querySelector("[aria-current]")?.getBoundingClientRect();
    if (current) nav.current?.scrollBy({ left: (current.left + current.right - innerWidth) / 2 });
  }, [location, nav]);
  return (
    <nav ref={nav} className={tabCss.tabs} aria-label={useText("common")("sections")}>
      {tabs.map(([href, label]) => (
        <Link key={href} href={href} aria-current={href === location ? "page" : undefined}>
          {label}
        </Link>
      ))}
    </nav>
  );
}
