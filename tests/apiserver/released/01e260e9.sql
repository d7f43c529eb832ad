-- pg_dumpall of the PostgreSQL 15 server that belongs to 01e260e9.jsonl. Each database has a table `marker` with its own name as
-- the one row. All passwords are made up. Load it as `postgres` into a server that has the role platform_admin.

--
-- PostgreSQL database cluster dump
--


SET default_transaction_read_only = off;

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;

--
-- Roles
--

CREATE ROLE _midway;
ALTER ROLE _midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:gEJyBXkmHLA+ZmcW73RtlQ==$HGj3ejcVilDzprXcjxuEQlZcojugktWRvHff+GC/PwA=:alyfFtXWtNREMGCiEL3YdYyjbV46zBrVbcqlR3Q5WDs=';
COMMENT ON ROLE _midway IS 'covenant:d56facb7-f6f6-4847-a3f0-6c35cf02b530';
CREATE ROLE _once;
ALTER ROLE _once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:4aENWiDqL83M0pPPXquBIA==$KFnw23Fx8zFCvNX1jVQRwOIb1x8oajm+5oyA4NUOPGE=:3DkSzfLndBw8iDg4eVU8uR2RUhGLys1bKWwKPM+56nY=';
COMMENT ON ROLE _once IS 'covenant:5e2c4572-24ac-494b-87eb-4308c90e5661';
CREATE ROLE _released;
ALTER ROLE _released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:eY4tW4NLCUAvtHU406LF3Q==$9SmH3sh5aqMeAK3XBoQQpmhf+qGff3brPH4Qvor2G40=:GN9fhdV4DZHhrk8war6GaxvgDNUNMLgIbYBT8h8kzWU=';
COMMENT ON ROLE _released IS 'covenant:c030929d-2c9b-4dce-92a0-dc251f339d20';
CREATE ROLE _revoked;
ALTER ROLE _revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _revoked IS 'covenant:a514e1d0-eb48-440d-98fb-5f32857e7227';
CREATE ROLE _twice;
ALTER ROLE _twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _twice IS 'covenant:efc64aa6-d5bc-4534-8620-8512f3ec078d';
CREATE ROLE _writer;
ALTER ROLE _writer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:o7GVK8Z9vS99oBIzxFcZeQ==$0az+0ayAong8fK9OeYEc2CNFYLyUWbyq39VRMWExQeI=:W5P8YI1Guxz5oUncwwpACdyHMQjdsY3yEdH2sFjtGl4=';
COMMENT ON ROLE _writer IS 'covenant:afbf8a16-f157-4291-99af-1e14edb443ec';
CREATE ROLE first;
ALTER ROLE first WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:j7kwUtDKS1X5TXkfPtVaIw==$a/Y4vR2EkJqga9DU9W6i3oz3NNUCloGjVjG4GmjORJ8=:iIY8aWxUgx1FKAbkZy8GwRwmNFqg63Du8JLb1p7DUYE=';
COMMENT ON ROLE first IS 'covenant:2b7c27c1-6179-49d0-b8aa-f6a46599f80e';
CREATE ROLE gone;
ALTER ROLE gone WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:6LPBp0p8ql1GlkxfIvB3rw==$QLh7bV9FQ+EOUy3GI1/BG7aRsiKc6sOZQYiXDrXGkF8=:RRQT5JhfpG+XFNKH53Tj3FxddttSygdbe+kCjS+m8tQ=';
COMMENT ON ROLE gone IS 'covenant:867ce5e8-621f-4e52-9d2a-261797c79e1a';
CREATE ROLE halfway;
ALTER ROLE halfway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:8sm0Ka8Lv/zOiZkclGAE5A==$NiajPUQ0gh5R5U8wpCTB3cQDLqRpqY/xkW47U4XAE4U=:d0gGSZSQkNTppeHqASzPZ15G2J/bfgJv280WGnWAM2k=';
COMMENT ON ROLE halfway IS 'covenant:5354bb14-c52d-4ae1-8fd7-fcc08fa1f411';
CREATE ROLE held;
ALTER ROLE held WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:a6gABIhI+vOzrVVr17Dv2A==$eiJgj18JTiZpw4B9ILjN6OGkYKWbunCWoZOkLX4I8pc=:kDCMTn+Zw6sgouiKvOsARNzmT0CH9oFjOJiMlYihoJE=';
COMMENT ON ROLE held IS 'covenant:0b5bf875-aeb3-4b60-9970-0e7ef08a2a41';
CREATE ROLE held_reports;
ALTER ROLE held_reports WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:FtRWu+o7YtETvokPEUxYWA==$JjueavDiHgwRkag7sIl59Kqdd/z16+TJpYekB7ojzCg=:DvBATqLJ6OznKuoNND6WgxkSMejG/PV59hU6iVffJIQ=';
CREATE ROLE midway;
ALTER ROLE midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:OtapHK8nBMRsZ3LXr/EUPA==$Wt2Rb+UzygVR3IqCmuOmFnJF1LsCNCUvOCdwiMj3pYU=:TsoxE+sb1OTYrtmk8vpy9ZhkBfPnizEJRpkp+aj4fGc=';
COMMENT ON ROLE midway IS 'covenant:d56facb7-f6f6-4847-a3f0-6c35cf02b530';
CREATE ROLE once;
ALTER ROLE once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE once IS 'covenant:5e2c4572-24ac-494b-87eb-4308c90e5661';
CREATE ROLE plain;
ALTER ROLE plain WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:7ikMOK6YNsWH78L0DkFHGg==$kiUuh14Dd5zFkQYeILDbFnvt06GMkSHNkZ62xaNDbnI=:LEnEXGkfGoGFKce6s/I5fXNORnXQvKMbgTXC21WX63E=';
COMMENT ON ROLE plain IS 'covenant:e8c52417-a860-47dd-a1b9-b52bc2805815';
CREATE ROLE platform;
ALTER ROLE platform WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
CREATE ROLE reader;
ALTER ROLE reader WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:ef6spyWoiGpn3q0LuD6Q3g==$kSl3dUcfq+65Ov1Co4jTkDvsq2SiHbogP0MS8BM1tJc=:5+MTtFQYIStds4tMIzmwh7Cn6srQT89RRGH25uTRYuQ=';
COMMENT ON ROLE reader IS 'covenant:f4251c61-7de7-4c59-9e10-a34d11e35900';
CREATE ROLE released;
ALTER ROLE released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE released IS 'covenant:c030929d-2c9b-4dce-92a0-dc251f339d20';
CREATE ROLE reserved;
ALTER ROLE reserved WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:QDN+/Wss5N4fdGRf895MpA==$vWSVa/LW47WapS45kctxx+GAcYSGOaCLhM0Qg3nZIMA=:FV0VJv+VYo0MweC0o4Ul1itycem5cQAXN6Z6eJZEg1w=';
COMMENT ON ROLE reserved IS 'covenant:f8e08bd6-05ea-411a-a708-33e4888ecb4c';
CREATE ROLE revoked;
ALTER ROLE revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:AIWPKhtgpOPx792rItis8g==$8cYMElZtA4+Q19BXk7AStJSRTuSsXMe8DY4RV4EZo6U=:MDm88GUY7AwHBpWbZYT/0pjkk2yq3IOsjgBNUqF+uXM=';
COMMENT ON ROLE revoked IS 'covenant:a514e1d0-eb48-440d-98fb-5f32857e7227';
CREATE ROLE shared;
ALTER ROLE shared WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:/hPKyFoEvllZFbUGBrgu+A==$1t8dhtu4v28CJbPEIPO2PrXjKp7ELOF3F05YgGEErY8=:Vy2DrTiVi8qt+tpVv6rsheh71qyelLGwgp+prv0/AFs=';
COMMENT ON ROLE shared IS 'covenant:d26ab256-4c2c-450a-aa7c-a168e300f0b2';
CREATE ROLE "shared-readers";
ALTER ROLE "shared-readers" WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE "shared-readers" IS 'covenant:d26ab256-4c2c-450a-aa7c-a168e300f0b2 prepared';
CREATE ROLE "shared-writers";
ALTER ROLE "shared-writers" WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE "shared-writers" IS 'covenant:d26ab256-4c2c-450a-aa7c-a168e300f0b2 prepared';
CREATE ROLE twice;
ALTER ROLE twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:cwnZQk2YK0XyegdfqfpwqA==$6kzP/fybeBwH66umPeMKIwQtXTy9l8AVPpIS/T9jms4=:pNjJWUeXx8PE0XHTlubfdubUR3PrZ5CxGq3+BKKS7NA=';
COMMENT ON ROLE twice IS 'covenant:efc64aa6-d5bc-4534-8620-8512f3ec078d';
CREATE ROLE viewer;
ALTER ROLE viewer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:oBtuNakqSGLeaDXkEtFnxQ==$JQMUmnvlkaFyib+MxheTOwcTKevwKwhzj9wwO/PUCB8=:yZRn5637A0QtT3zgvAiz/Msr01ZJ2GyzQ1lHBk5Fquc=';
COMMENT ON ROLE viewer IS 'covenant:4e78d155-c40d-4613-92ce-1593bee873f2';
CREATE ROLE writer;
ALTER ROLE writer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE writer IS 'covenant:afbf8a16-f157-4291-99af-1e14edb443ec';

--
-- User Configurations
--

--
-- User Config "_midway"
--

ALTER ROLE _midway SET role TO 'midway';

--
-- User Config "_once"
--

ALTER ROLE _once SET role TO 'once';

--
-- User Config "_released"
--

ALTER ROLE _released SET role TO 'released';

--
-- User Config "_revoked"
--

ALTER ROLE _revoked SET role TO 'revoked';

--
-- User Config "_twice"
--

ALTER ROLE _twice SET role TO 'twice';

--
-- User Config "_writer"
--

ALTER ROLE _writer SET role TO 'writer';


--
-- Role memberships
--

GRANT _midway TO platform_admin WITH ADMIN OPTION;
GRANT _once TO platform_admin WITH ADMIN OPTION;
GRANT _released TO platform_admin WITH ADMIN OPTION;
GRANT _revoked TO platform_admin WITH ADMIN OPTION;
GRANT _twice TO platform_admin WITH ADMIN OPTION;
GRANT _writer TO platform_admin WITH ADMIN OPTION;
GRANT first TO platform_admin WITH ADMIN OPTION;
GRANT gone TO platform_admin WITH ADMIN OPTION;
GRANT halfway TO platform_admin WITH ADMIN OPTION;
GRANT held TO platform_admin WITH ADMIN OPTION;
GRANT midway TO _midway;
GRANT midway TO platform_admin WITH ADMIN OPTION;
GRANT once TO _once;
GRANT once TO platform_admin WITH ADMIN OPTION;
GRANT plain TO platform_admin WITH ADMIN OPTION;
GRANT reader TO platform_admin WITH ADMIN OPTION;
GRANT released TO _released;
GRANT released TO platform_admin WITH ADMIN OPTION;
GRANT reserved TO platform_admin WITH ADMIN OPTION;
GRANT revoked TO _revoked;
GRANT revoked TO platform_admin WITH ADMIN OPTION;
GRANT shared TO platform_admin WITH ADMIN OPTION;
GRANT "shared-readers" TO platform_admin WITH ADMIN OPTION;
GRANT "shared-readers" TO viewer;
GRANT "shared-writers" TO platform_admin WITH ADMIN OPTION;
GRANT "shared-writers" TO writer;
GRANT twice TO _twice;
GRANT twice TO platform_admin WITH ADMIN OPTION;
GRANT viewer TO platform_admin WITH ADMIN OPTION;
GRANT writer TO _writer;
GRANT writer TO platform_admin WITH ADMIN OPTION;







--
-- Databases
--

--
-- Database "template1" dump
--

\connect template1

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "first" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: first; Type: DATABASE; Schema: -; Owner: first
--

CREATE DATABASE first WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE first OWNER TO first;

\connect first

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE first; Type: COMMENT; Schema: -; Owner: first
--

COMMENT ON DATABASE first IS 'the first team wrote this
covenant-tenant:shop/heir';


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: first
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO first;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: first
--

COPY public.marker (t) FROM stdin;
first
\.


--
-- Name: DATABASE first; Type: ACL; Schema: -; Owner: first
--

REVOKE CONNECT,TEMPORARY ON DATABASE first FROM PUBLIC;
GRANT CONNECT ON DATABASE first TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "gone" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: gone; Type: DATABASE; Schema: -; Owner: gone
--

CREATE DATABASE gone WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE gone OWNER TO gone;

\connect gone

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: gone
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO gone;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: gone
--

COPY public.marker (t) FROM stdin;
gone
\.


--
-- Name: DATABASE gone; Type: ACL; Schema: -; Owner: gone
--

REVOKE CONNECT,TEMPORARY ON DATABASE gone FROM PUBLIC;
GRANT CONNECT ON DATABASE gone TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "halfway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: halfway; Type: DATABASE; Schema: -; Owner: halfway
--

CREATE DATABASE halfway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE halfway OWNER TO halfway;

\connect halfway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: halfway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO halfway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: halfway
--

COPY public.marker (t) FROM stdin;
halfway
\.


--
-- Name: DATABASE halfway; Type: ACL; Schema: -; Owner: halfway
--

REVOKE CONNECT,TEMPORARY ON DATABASE halfway FROM PUBLIC;
GRANT CONNECT ON DATABASE halfway TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "held" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: held; Type: DATABASE; Schema: -; Owner: held
--

CREATE DATABASE held WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE held OWNER TO held;

\connect held

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: held
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO held;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: held
--

COPY public.marker (t) FROM stdin;
held
\.


--
-- Name: DATABASE held; Type: ACL; Schema: -; Owner: held
--

REVOKE CONNECT,TEMPORARY ON DATABASE held FROM PUBLIC;
GRANT CONNECT ON DATABASE held TO platform;
GRANT CONNECT ON DATABASE held TO held_reports;


--
-- PostgreSQL database dump complete
--


--
-- Database "midway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: midway; Type: DATABASE; Schema: -; Owner: midway
--

CREATE DATABASE midway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE midway OWNER TO midway;

\connect midway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: midway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO midway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: midway
--

COPY public.marker (t) FROM stdin;
midway
\.


--
-- Name: DATABASE midway; Type: ACL; Schema: -; Owner: midway
--

REVOKE CONNECT,TEMPORARY ON DATABASE midway FROM PUBLIC;
GRANT CONNECT ON DATABASE midway TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "once" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: once; Type: DATABASE; Schema: -; Owner: once
--

CREATE DATABASE once WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE once OWNER TO once;

\connect once

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: once
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO once;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: once
--

COPY public.marker (t) FROM stdin;
once
\.


--
-- Name: DATABASE once; Type: ACL; Schema: -; Owner: once
--

REVOKE CONNECT,TEMPORARY ON DATABASE once FROM PUBLIC;
GRANT CONNECT ON DATABASE once TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "plain" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: plain; Type: DATABASE; Schema: -; Owner: plain
--

CREATE DATABASE plain WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE plain OWNER TO plain;

\connect plain

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: plain
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO plain;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: plain
--

COPY public.marker (t) FROM stdin;
plain
\.


--
-- Name: DATABASE plain; Type: ACL; Schema: -; Owner: plain
--

REVOKE CONNECT,TEMPORARY ON DATABASE plain FROM PUBLIC;
GRANT CONNECT ON DATABASE plain TO reader;
GRANT CONNECT ON DATABASE plain TO platform;


--
-- Name: TABLE marker; Type: ACL; Schema: public; Owner: plain
--

GRANT SELECT ON TABLE public.marker TO reader;


--
-- PostgreSQL database dump complete
--


--
-- Database "postgres" dump
--

\connect postgres

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "reader" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: reader; Type: DATABASE; Schema: -; Owner: reader
--

CREATE DATABASE reader WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE reader OWNER TO reader;

\connect reader

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE reader; Type: ACL; Schema: -; Owner: reader
--

REVOKE CONNECT,TEMPORARY ON DATABASE reader FROM PUBLIC;
GRANT CONNECT ON DATABASE reader TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "released" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: released; Type: DATABASE; Schema: -; Owner: released
--

CREATE DATABASE released WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE released OWNER TO released;

\connect released

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: released
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO released;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: released
--

COPY public.marker (t) FROM stdin;
released
\.


--
-- Name: DATABASE released; Type: ACL; Schema: -; Owner: released
--

REVOKE CONNECT,TEMPORARY ON DATABASE released FROM PUBLIC;
GRANT CONNECT ON DATABASE released TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "reserved" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: reserved; Type: DATABASE; Schema: -; Owner: reserved
--

CREATE DATABASE reserved WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE reserved OWNER TO reserved;

\connect reserved

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: reserved
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO reserved;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: reserved
--

COPY public.marker (t) FROM stdin;
reserved
\.


--
-- Name: DATABASE reserved; Type: ACL; Schema: -; Owner: reserved
--

REVOKE CONNECT,TEMPORARY ON DATABASE reserved FROM PUBLIC;
GRANT CONNECT ON DATABASE reserved TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "revoked" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: revoked; Type: DATABASE; Schema: -; Owner: revoked
--

CREATE DATABASE revoked WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE revoked OWNER TO revoked;

\connect revoked

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: revoked
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO revoked;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: revoked
--

COPY public.marker (t) FROM stdin;
revoked
\.


--
-- Name: DATABASE revoked; Type: ACL; Schema: -; Owner: revoked
--

REVOKE CONNECT,TEMPORARY ON DATABASE revoked FROM PUBLIC;
GRANT CONNECT ON DATABASE revoked TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "shared" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: shared; Type: DATABASE; Schema: -; Owner: shared
--

CREATE DATABASE shared WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE shared OWNER TO shared;

\connect shared

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: shared
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO shared;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: shared
--

COPY public.marker (t) FROM stdin;
shared
\.


--
-- Name: DATABASE shared; Type: ACL; Schema: -; Owner: shared
--

REVOKE CONNECT,TEMPORARY ON DATABASE shared FROM PUBLIC;
GRANT CONNECT ON DATABASE shared TO viewer;
GRANT TEMPORARY ON DATABASE shared TO "shared-writers";
GRANT CONNECT ON DATABASE shared TO writer;
GRANT CONNECT ON DATABASE shared TO platform;


--
-- Name: SCHEMA public; Type: ACL; Schema: -; Owner: pg_database_owner
--

GRANT USAGE ON SCHEMA public TO "shared-readers";
GRANT USAGE ON SCHEMA public TO "shared-writers";


--
-- Name: TABLE marker; Type: ACL; Schema: public; Owner: shared
--

GRANT SELECT ON TABLE public.marker TO "shared-readers";
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.marker TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR SEQUENCES; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT ON SEQUENCES  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT,USAGE ON SEQUENCES  TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR SCHEMAS; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT USAGE ON SCHEMAS  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT USAGE ON SCHEMAS  TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR TABLES; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT ON TABLES  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT,INSERT,DELETE,UPDATE ON TABLES  TO "shared-writers";


--
-- PostgreSQL database dump complete
--


--
-- Database "twice" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: twice; Type: DATABASE; Schema: -; Owner: twice
--

CREATE DATABASE twice WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE twice OWNER TO twice;

\connect twice

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: twice
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO twice;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: twice
--

COPY public.marker (t) FROM stdin;
twice
\.


--
-- Name: DATABASE twice; Type: ACL; Schema: -; Owner: twice
--

REVOKE CONNECT,TEMPORARY ON DATABASE twice FROM PUBLIC;
GRANT CONNECT ON DATABASE twice TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "viewer" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: viewer; Type: DATABASE; Schema: -; Owner: viewer
--

CREATE DATABASE viewer WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE viewer OWNER TO viewer;

\connect viewer

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE viewer; Type: ACL; Schema: -; Owner: viewer
--

REVOKE CONNECT,TEMPORARY ON DATABASE viewer FROM PUBLIC;
GRANT CONNECT ON DATABASE viewer TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "writer" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: writer; Type: DATABASE; Schema: -; Owner: writer
--

CREATE DATABASE writer WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE writer OWNER TO writer;

\connect writer

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE writer; Type: ACL; Schema: -; Owner: writer
--

REVOKE CONNECT,TEMPORARY ON DATABASE writer FROM PUBLIC;
GRANT CONNECT ON DATABASE writer TO platform;


--
-- PostgreSQL database dump complete
--


--
-- PostgreSQL database cluster dump complete
--

