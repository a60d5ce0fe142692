"""A bare window of WebKitGTK for index.js: window.py WIDTH HEIGHT LOCALE FOLDER [USER_AGENT]

It prints a line of JSON for each event that the inspector does not tell of, and reads one for each order that it does not take.
"""

import json
import sys
import tempfile

import gi

gi.require_version("WebKit2", "4.1")
from gi.repository import GLib, Gtk, Soup, WebKit2

width, height, locale, folder, *user_agent = sys.argv[1:]
choosers: list[WebKit2.FileChooserRequest] = []


def tell(event: str, **details: str) -> None:
    print(json.dumps({"event": event, **details}), flush=True)


def follow_loading(_view: WebKit2.WebView, stage: WebKit2.LoadEvent) -> None:
    if stage == WebKit2.LoadEvent.FINISHED:
        tell("loaded")


def choose_files(_view: WebKit2.WebView, request: WebKit2.FileChooserRequest) -> bool:
    choosers.append(request)
    tell("filechooser")
    return True


def save(download: WebKit2.Download, name: str) -> bool:
    path = f"{tempfile.mkdtemp(dir=folder)}/download"
    download.set_destination(path)
    # One that fails is finished too, afterwards.
    failures: list[str] = []
    download.connect("failed", lambda _, error: failures.append(error.message))
    download.connect("finished", lambda _: tell("download", name=name, path=path, url=download.get_request().get_uri(), failure=next(iter(failures), None)))
    return True


def obey(orders: GLib.IOChannel, _condition: GLib.IOCondition) -> bool:
    match json.loads(orders.readline() or "null"):
        case {"visit": address}:
            view.load_uri(address)
        case {"choose": paths}:
            choosers.pop().select_files(paths)
        case {"cookie": wish}:
            cookie = Soup.Cookie.new(wish["name"], wish["value"], wish["domain"], wish["path"], -1)
            cookie.set_http_only(wish["httpOnly"])
            cookie.set_same_site_policy(getattr(Soup.SameSitePolicy, wish["sameSite"].upper()))
            data.get_cookie_manager().add_cookie(cookie, None, lambda *_: tell("cookie"))
        case _:
            Gtk.main_quit()
    return True


data = WebKit2.WebsiteDataManager(base_data_directory=folder, base_cache_directory=folder)
data.set_tls_errors_policy(WebKit2.TLSErrorsPolicy.IGNORE)
context = WebKit2.WebContext(website_data_manager=data, time_zone_override="UTC")
context.set_preferred_languages([locale])
context.connect("download-started", lambda _, download: download.connect("decide-destination", save))
settings = WebKit2.Settings(
    enable_developer_extras=True,
    enable_page_cache=False,
    enable_smooth_scrolling=False,
    javascript_can_access_clipboard=True,
    hardware_acceleration_policy=WebKit2.HardwareAccelerationPolicy.NEVER,
    user_agent="".join(user_agent),
)
# With this policy a page moves to another process while it loads, which Playwright takes for a failure.
features = WebKit2.Settings.get_all_features()
for feature in map(features.get, range(features.get_length())):
    if feature.get_identifier() == "CrossOriginOpenerPolicy":
        settings.set_feature_enabled(feature, False)
view = WebKit2.WebView(web_context=context, settings=settings, website_policies=WebKit2.WebsitePolicies(autoplay=WebKit2.AutoplayPolicy.ALLOW))
view.connect("run-file-chooser", choose_files)
# The page asks only whether it may be left.
view.connect("script-dialog", lambda _, dialog: dialog.confirm_set_confirmed(True) or True)
view.connect("load-changed", follow_loading)
window = Gtk.Window(child=view, default_width=int(width), default_height=int(height))
window.get_settings().props.gtk_double_click_time = 0
window.show_all()
window.present()
view.grab_focus()
view.load_uri("about:blank")
GLib.io_add_watch(GLib.IOChannel(sys.stdin.fileno()), GLib.PRIORITY_DEFAULT, GLib.IO_IN | GLib.IO_HUP, obey)
Gtk.main()
