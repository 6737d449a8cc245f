package main

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the overrides
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

const (
	summary     = "chat server, clients and checker for a networking course"
	description = summary + `
A person can type the line protocol of this chat server into nc. The same
program has a web page, text clients, and a checker for the clients and
servers that students write.`
	maintainer = "The parley authors <maintainers@parley.invalid>" // Debian demands an address
	configFile = "etc/parley/parley.toml"
	docDir     = "usr/share/doc/parley"
)

//go:embed deb/lintian-overrides
var lintianOverrides []byte

// serviceConfig stores messages and bans, so that a restart loses neither.
func (r *release) serviceConfig() []byte {
	return []byte(strings.NewReplacer(
		`#history = ""`, `history = "/var/lib/parley/messages.db"`,
		`#bans = ""`, `bans = "/var/lib/parley/bans.json"`,
		`#control = ""`, `#control = "" # parley.service overrides it`,
	).Replace(r.config))
}

// installed returns the files that both kinds of packages have.
func (b *build) installed() tree {
	t := tree{
		"usr/bin/parley":                                  b.program,
		configFile:                                        b.serviceConfig(),
		"usr/lib/sysusers.d/parley.conf":                  b.units["sysusers.conf"],
		"usr/lib/tmpfiles.d/parley.conf":                  b.units["tmpfiles.conf"],
		"usr/lib/systemd/system/parley.service":           b.units["parley.service"],
		"usr/lib/systemd/system/parley.socket":            b.units["parley.socket"],
		"usr/share/bash-completion/completions/parley":    b.completions["parley.bash"],
		"usr/share/fish/vendor_completions.d/parley.fish": b.completions["parley.fish"],
		docDir + "/" + licencesFile:                       b.licences,
	}
	for name, page := range b.manuals {
		t["usr/share/man/man1/"+name+".gz"] = gzipped(page, gzip.BestCompression) // as Debian demands
	}
	return t.add(docDir, b.docs)
}

func (b *build) deb() ([]byte, error) {
	t := b.installed()
	t["usr/share/zsh/vendor-completions/_parley"] = b.completions["_parley"]
	t["usr/share/lintian/overrides/parley"] = lintianOverrides
	t[docDir+"/copyright"] = fmt.Appendf(nil, "%s\n%s in this folder has the terms of the libraries.\n", b.docs["LICENSE"], licencesFile)
	t[docDir+"/changelog.gz"] = gzipped(fmt.Appendf(nil, "parley (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n",
		strings.ReplaceAll(b.version, "-", "~"), maintainer, b.date.Format(time.RFC1123Z)), gzip.BestCompression)
	return b.pack(deb.Default, t, nfpm.Overridables{
		Depends:  []string{"systemd | systemd-sysusers", "systemd | systemd-tmpfiles"},
		Suggests: []string{"bubblewrap", "netcat-openbsd"},
		Scripts:  nfpm.Scripts{PostInstall: "packaging/deb/postinst", PreRemove: "packaging/deb/prerm", PostRemove: "packaging/deb/postrm"},
	})
}

func (b *build) rpm() ([]byte, error) {
	t := b.installed()
	t["usr/share/zsh/site-functions/_parley"] = b.completions["_parley"]
	return b.pack(rpm.DefaultRPM, t, nfpm.Overridables{
		Depends:  []string{"systemd"},
		Contents: ownFolders(t),
		Scripts:  nfpm.Scripts{PostInstall: "packaging/rpm/post", PreRemove: "packaging/rpm/preun"},
		RPM:      nfpm.RPM{BuildHost: "localhost"},
	})
}

// ownFolders lists the folders that only parley uses. rpm removes only those that a package lists.
func ownFolders(t tree) (folders files.Contents) {
	var dirs []string
	for name := range t {
		for dir := path.Dir(name); strings.Contains(dir, "parley"); dir = path.Dir(dir) {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	for _, dir := range slices.Compact(dirs) {
		folders = append(folders, &files.Content{Destination: "/" + dir, Type: files.TypeDir})
	}
	return folders
}

func (b *build) pack(format nfpm.Packager, t tree, specific nfpm.Overridables) ([]byte, error) {
	root := filepath.Join(b.scratch, "root")
	if err := t.write(root); err != nil {
		return nil, err
	}
	for _, name := range t.names() {
		file := &files.Content{
			Source: filepath.Join(root, name), Destination: "/" + name,
			FileInfo: &files.ContentFileInfo{Mode: modeOf(name), MTime: b.date},
		}
		if name == configFile {
			file.Type = files.TypeConfigNoReplace
		}
		specific.Contents = append(specific.Contents, file)
	}
	var packed bytes.Buffer
	err := format.Package(nfpm.WithDefaults(&nfpm.Info{
		Name: "parley", Version: b.version, Arch: b.arch, MTime: b.date,
		Description: description, Maintainer: maintainer, License: "MIT", Section: "net", Priority: "optional",
		DisableGlobbing: true, Overridables: specific,
	}), &packed)
	return packed.Bytes(), err
}
