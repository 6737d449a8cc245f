package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

const licencesFile = "THIRD-PARTY-LICENSES"

var legalFile = regexp.MustCompile(`(?i)^([\w-]*licen[sc]e[\w-]*|copying|copyright|notice|patents)(\.md|\.txt)?$`)

// origins makes go list print the module, the module's folder and the folder of each foreign package.
const origins = `{{if .Standard}}Go|{{.Root}}|{{.Root}}` +
	`{{else if not .Module.Main}}{{.Module.Path}}@{{.Module.Version}}|{{.Module.Dir}}|{{.Dir}}{{end}}`

// licences returns the licences and notices of all packages in the program, Go's own included.
func licences(ctx context.Context, env []string) ([]byte, error) {
	packages, err := output(ctx, env, "go", "list", "-deps", "-f", origins, "./cmd/parley")
	if err != nil {
		return nil, err
	}
	all := tree{}
	for line := range strings.Lines(packages) {
		origin := strings.Split(filepath.ToSlash(strings.TrimSpace(line)), "|")
		module, root, dir := origin[0], origin[1], origin[2]
		found, err := legalFiles(root, strings.TrimPrefix(dir, root))
		if err != nil {
			return nil, err
		}
		all.add(module, found)
	}
	text := []byte("parley contains code from the following projects, under these terms.\n")
	for _, name := range all.names() {
		text = fmt.Appendf(text, "\n==== %s\n\n%s\n", name, bytes.TrimSpace(all[name]))
	}
	return text, nil
}

// legalFiles looks in each folder from the module's root down to dir: a package may have other
// terms than its module.
func legalFiles(root, dir string) (tree, error) {
	var names []string
	at := "."
	for step := range strings.SplitSeq(dir, "/") {
		at = path.Join(at, step)
		entries, err := os.ReadDir(path.Join(root, at))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if !entry.IsDir() && legalFile.MatchString(entry.Name()) {
				names = append(names, path.Join(at, entry.Name()))
			}
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("%s has no licence file, and a release must contain it", root)
	}
	return readTree(root, names)
}

// sbom lists the modules that the linker has recorded in the program, as CycloneDX.
func (b *build) sbom() ([]byte, error) {
	info, err := buildinfo.Read(bytes.NewReader(b.program))
	if err != nil {
		return nil, err
	}
	var components []cdx.Component
	for _, m := range append(info.Deps, &debug.Module{Path: "stdlib", Version: strings.TrimPrefix(info.GoVersion, "go")}) {
		components = append(components, cdx.Component{
			Type: cdx.ComponentTypeLibrary, Name: m.Path, Version: m.Version, PackageURL: "pkg:golang/" + m.Path + "@" + m.Version,
		})
	}
	bom := cdx.NewBOM()
	bom.Components = &components
	bom.Metadata = &cdx.Metadata{
		Timestamp: b.date.Format(time.RFC3339),
		Component: &cdx.Component{Type: cdx.ComponentTypeApplication, Name: "parley", Version: b.version},
	}
	var text bytes.Buffer
	err = cdx.NewBOMEncoder(&text, cdx.BOMFileFormatJSON).SetPretty(true).Encode(bom)
	return text.Bytes(), err
}
