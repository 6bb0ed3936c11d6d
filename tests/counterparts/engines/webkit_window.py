"""The browser that WebKitWebDriver starts: a window with nothing but a page. It runs in Debian's Python, which has the bindings.

WebKit's own MiniBrowser cannot be as narrow as a phone, and reports no errors of a page while it is automated.
"""

import gi

gi.require_versions({"Gtk": "3.0", "WebKit2": "4.1"})
from gi.repository import Gtk, WebKit2

# It runs before anything of a page, whatever the page's policy says.
LISTEN = """{
  const report = text => webkit.messageHandlers.error.postMessage(`${location.href} ${text}`);
  addEventListener('error', event => report(`${event.filename}:${event.lineno} ${event.message}`));
  addEventListener('unhandledrejection', event => report(event.reason));
  addEventListener('securitypolicyviolation', event => report(`${event.blockedURI} violates ${event.effectiveDirective}`), true);
}"""


def open_window(_session):
    content = WebKit2.UserContentManager()
    content.add_script(WebKit2.UserScript(LISTEN, WebKit2.UserContentInjectedFrames.ALL_FRAMES, WebKit2.UserScriptInjectionTime.START))
    content.connect("script-message-received::error", lambda _, message: print("page error:", message.get_js_value().to_json(0), flush=True))
    content.register_script_message_handler("error")
    view = WebKit2.WebView(web_context=context, user_content_manager=content, is_controlled_by_automation=True)
    view.get_settings().set_enable_smooth_scrolling(False)
    view.load_uri("about:blank")
    window = Gtk.Window(child=view)
    window.show_all()
    window.present()
    view.grab_focus()
    return view


def automate(_context, session):
    session.set_application_info(WebKit2.ApplicationInfo())
    session.connect("create-web-view", open_window)


context = WebKit2.WebContext.new_ephemeral()
context.set_preferred_languages(["en-US"])
context.set_automation_allowed(True)
context.connect("automation-started", automate)
Gtk.main()
